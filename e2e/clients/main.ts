// Installs the Python packages used by tests, unless they are already installed.
import { ensureClientsPython } from './python.ts'

await ensureClientsPython()
