// The thread that sum-thread.ts starts.
import { parentPort, workerData } from 'node:worker_threads'
import { writeSum, type SumJob } from './sum.ts'

parentPort?.postMessage(await writeSum((workerData as { job: SumJob }).job))
