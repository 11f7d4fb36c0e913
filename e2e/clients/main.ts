// Installs the Python packages used by tests, unless they are already installed.
import { ensureMlflowPython } from '#e2e/mlflow/python.ts'
import { ensureMicroPython } from '#e2e/standalone/microcontroller.ts'
import { ensureClientsPython, ensureOldestFlower } from './python.ts'
import { ensureRuntimesPython } from './tflite/python.ts'
import { ensureTwinsPython } from './twins/python.ts'

await ensureClientsPython()
await ensureOldestFlower()
await ensureRuntimesPython()
await ensureMicroPython()
await ensureTwinsPython()
await ensureMlflowPython()
