// Installs the Python packages used by tests, unless they are already installed.
import { clientsPython } from './python.ts'

await clientsPython()
