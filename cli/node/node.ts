// `tributary node stop` and `start`.
import { sanitize } from '#insights/sanitize.ts'
import { formatList } from '#util/text/shorten.ts'
import { findRuns, isSwitchedOff, setSwitch, type LocalRun } from '#local/node-switches.ts'

export interface SwitchRequest {
  readonly node: string
  readonly position: 'on' | 'off'
  readonly pid?: string | undefined
  readonly tempDir: string
}

const MAX_LISTED = 8

/** Returns what it did. The run follows within a second. */
export function switchNode(request: SwitchRequest): string {
  const { node, position } = request
  const { root, folder } = chooseRun(request)
  const isOff = position === 'off'
  const subject = sanitize(`node ${node} of ${folder}`)
  if (isSwitchedOff(root, node) === isOff) return `${subject} is already ${isOff ? 'stopped' : 'running'}`
  setSwitch(root, node, position)
  return `${subject} is ${isOff ? 'stopping' : 'starting'}`
}

function chooseRun({ node, pid, tempDir }: SwitchRequest): LocalRun {
  const all = findRuns(tempDir)
  if (all.length === 0)
    throw new Error(
      `found no local run in ${tempDir}; start \`tributary run\` as this user, with this TMPDIR`,
    )
  const runs = all.filter((run) => pid === undefined || String(run.pid) === pid)
  if (runs.length === 0) throw new Error(`--pid ${pid ?? ''}: no such run; expected ${formatRuns(all)}`)
  const matching = runs.filter(({ nodes }) => nodes.includes(node))
  const [first] = matching
  if (!first) {
    const names = [...new Set(runs.flatMap(({ nodes }) => nodes))]
    const listed = formatList(names, MAX_LISTED, '…')
    throw new Error(`no local run has the node ${JSON.stringify(node)}; available: ${listed}`)
  }
  if (matching.length > 1)
    throw new Error(`several runs have the node ${node}; pass --pid ${formatRuns(matching)}`)
  return first
}

const formatRuns = (runs: readonly LocalRun[]): string =>
  runs.map(({ pid, folder }) => `${pid} (${folder})`).join(' or ')
