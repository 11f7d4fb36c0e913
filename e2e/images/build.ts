// Forwards to build/images/build.ts, because the README of 0.1.0 documents this path.
import { fileURLToPath } from 'node:url'

const script = fileURLToPath(import.meta.resolve('#build/images/build.ts'))
process.execve?.(process.execPath, [process.execPath, script, ...process.argv.slice(2)])
