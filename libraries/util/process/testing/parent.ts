// A parent process for tests to kill. Spawns the program given in its arguments, with an IPC channel.
import { spawn } from 'node:child_process'

const child = spawn(process.execPath, process.argv.slice(2), {
  stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
})
child.once('exit', (code) => process.exit(code ?? 1))
