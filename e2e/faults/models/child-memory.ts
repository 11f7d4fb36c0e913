/* Measures the anonymous resident memory of child processes. File-backed pages are excluded. */
import { readdirSync, readFileSync } from 'node:fs'

const parseParentPid = (status: string): number => Number(/^PPid:\s*(\d+)$/m.exec(status)?.[1])
const parseRssAnon = (status: string): number => 1024 * Number(/^RssAnon:\s*(\d+)/m.exec(status)?.[1] ?? 0)

export function measureChildMemory(): number {
  const all = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  const children = all.map(readProcStatus).filter((status) => parseParentPid(status) === process.pid)
  return children.reduce((sum, status) => sum + parseRssAnon(status), 0)
}

function readProcStatus(name: string): string {
  try {
    return readFileSync(`/proc/${name}/status`, 'utf8')
  } catch {
    // The process has exited.
    return ''
  }
}
