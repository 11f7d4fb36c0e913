// `make bench`: runs all benchmarks and writes docs/reference/performance.md. Options: build/report/measure.ts.
import { PERFORMANCE } from './performance.ts'
import { measurePage } from '#build/report/measure.ts'

measurePage(PERFORMANCE, ['onnxruntime-node', '@grpc/grpc-js'])
