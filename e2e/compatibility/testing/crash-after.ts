// Kills the process once a file is renamed into place. Preload as `crash-after.ts?file=<path suffix>`.
import { promises } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

export function crashAfter(file: string): URL {
  return new URL(`?file=${encodeURIComponent(file)}`, import.meta.url)
}

const file = new URL(import.meta.url).searchParams.get('file')
if (file !== null) {
  const { rename } = promises
  promises.rename = async (from, to) => {
    await rename(from, to)
    if (String(to).endsWith(file)) process.kill(process.pid, 'SIGKILL')
  }
  syncBuiltinESMExports()
}
