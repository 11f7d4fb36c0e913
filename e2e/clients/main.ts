// Installs the Python packages used by tests, unless they are already installed.
import { ensureClientsPython } from './python.ts'
import { ensureRuntimesPython } from './tflite/python.ts'

await ensureClientsPython()
await ensureRuntimesPython()
