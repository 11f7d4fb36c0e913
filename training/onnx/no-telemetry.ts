/*
 * Disables ONNX Runtime telemetry, which would store a machine ID and report models and sessions to Microsoft. The
 * variable must be set in the real process environment before the library first runs, and worker threads have only a
 * copy of it. Every module that loads the library, or starts threads that do, must import this file.
 */
import { isMainThread } from 'node:worker_threads'

const VARIABLE = 'ORT_DISABLE_TELEMETRY'

// eslint-disable-next-line no-restricted-syntax -- no other switch takes effect before the library starts
const environment = process.env
if (isMainThread) environment[VARIABLE] = '1'
else if (environment[VARIABLE] !== '1')
  throw new Error(`${VARIABLE} is not 1: the main thread must import training/onnx/no-telemetry.ts first`)
