/*
 * Disables ONNX Runtime telemetry, which would store a machine ID and report models and sessions to Microsoft. Worker
 * threads only copy the environment, so the main thread must set the variable before the library first runs. Import
 * this file before loading the library or starting threads that load it.
 */
import { isMainThread } from 'node:worker_threads'

const VARIABLE = 'ORT_DISABLE_TELEMETRY'

// eslint-disable-next-line tributary/no-restricted-syntax -- no other switch takes effect before the library starts
const environment = process.env
if (isMainThread) environment[VARIABLE] = '1'
else if (environment[VARIABLE] !== '1')
  throw new Error(
    `${VARIABLE} is not 1: the main thread must import libraries/training/onnx/no-telemetry.ts first`,
  )
