// `make faults`: runs the fault-injection suites and writes docs/reference/reliability.md. Options: build/report/measure.ts.
import { measurePage } from '#build/report/measure.ts'
import { RELIABILITY } from './reliability.ts'

measurePage(RELIABILITY, ['@kubernetes/client-node', '@grpc/grpc-js'])
