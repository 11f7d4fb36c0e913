/*
 * Compares the idle memory of a training pod, and of an agent with its fetcher, with that of Flower's SuperNode and
 * SuperExec. The comparison sums RSS, which counts shared pages once per process, and notes the proportional set sizes.
 * node bench/idle/main.ts [--out FILE]
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { FLOWER_VERSION, Flower } from '../round/flower.ts'
import { Tributary } from '../round/tributary.ts'
import { killTree, readMemoryUsage, type Memory, startProcess } from '../processes.ts'
import { report, row, type Row, SHARE_OF_LIMIT } from '#build/report/rows.ts'

const SETTLE_MS = 10_000

const dir = mkdtempSync(join(tmpdir(), 'tributary-idle-'))
try {
  for (const name of ['flower', 'tributary']) mkdirSync(join(dir, name))
  const flower = await Flower.begin(join(dir, 'flower'))
  const tributary = await Tributary.begin(join(dir, 'tributary'))
  try {
    const agent = await tributary.agentMemory(SETTLE_MS)
    const pod = tributary.podMemory()
    const node = flower.nodeMemory()
    const baseline = await measureBaselineMb()
    report({
      rows: [
        buildRow('memory of an idle training pod', pod, node, baseline),
        buildRow('memory of an idle agent and its fetcher', agent, node, baseline),
      ],
      versions: FLOWER_VERSION,
    })
  } finally {
    await tributary.end()
    await flower.end()
  }
} finally {
  rmSync(dir, { recursive: true, force: true })
}

/** Measures baseline memory, using a Node.js process that loads only the modules needed to reach the hub. */
async function measureBaselineMb(): Promise<number> {
  const program =
    "require('tls').createSecureContext(); require('https'); require('http2'); setInterval(() => {}, 1000)"
  const child = startProcess(process.execPath, ['--eval', program], { env: {} })
  await sleep(SETTLE_MS)
  const { resident } = readMemoryUsage([child.pid ?? NaN])
  await killTree(child)
  return resident
}

function buildRow(label: string, ours: Memory, theirs: Memory, baseline: number): Row {
  const [own, peer] = [ours, theirs].map(
    ({ resident, proportional }) => `${resident.toFixed(0)} MB (${proportional.toFixed(0)} MB proportional)`,
  )
  return row({
    name: `${label} against Flower SuperNode and SuperExec`,
    value: theirs.resident / ours.resident,
    goal: (SHARE_OF_LIMIT * theirs.resident) / baseline,
    note: `${own} against ${peer}; an idle Node.js process with TLS, HTTP and HTTP/2 loaded uses ${baseline.toFixed(0)} MB`,
  })
}
