// Prints this processor's digests as JSON.
import { computeDigests } from './compute.ts'

process.stdout.write(JSON.stringify({ architecture: process.arch, digests: await computeDigests() }))
