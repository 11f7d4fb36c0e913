// The hub's twin store and twins API in a process of their own. It changes twins at the rate that its parent asks for.
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { createStore, makeTwin, startTestApi } from '#hub/twins/testing/fixtures.ts'
import type { Command, Usage } from '../protocol.ts'

const TICK_MS = 10

const count = Number(process.argv[2])
const store = createStore(count)
const { port, ca } = await startTestApi(store)
const delay = monitorEventLoopDelay({ resolution: 1 })
let cpu = process.cpuUsage()
let writing: NodeJS.Timeout | undefined
let next = 0

/** A change carries the time at which it was due, so a late timer counts as latency. */
function startWriting(perSecond: number): NodeJS.Timeout {
  let dueMs = Date.now()
  return setInterval(() => {
    for (const nowMs = Date.now(); dueMs <= nowMs; dueMs += 1000 / perSecond)
      store.set(makeTwin(next++ % count, 2, Math.round(dueMs)))
  }, TICK_MS)
}

function measure(): Usage {
  const { user, system } = process.cpuUsage(cpu)
  const delays = { delayP99Ms: delay.percentile(99) / 1e6, delayMaxMs: delay.max / 1e6 }
  delay.disable()
  globalThis.gc?.()
  const { heapUsed, external, rss } = process.memoryUsage()
  delay.reset()
  delay.enable()
  cpu = process.cpuUsage()
  const memory = { retainedMegabytes: (heapUsed + external) / 1e6, residentMegabytes: rss / 1e6 }
  return { ...delays, ...memory, cpuSeconds: (user + system) / 1e6 }
}

process.on('message', (command: Command) => {
  clearInterval(writing)
  if (command === 'measure') process.send?.(measure())
  else writing = startWriting(command.changesPerSecond)
})
process.on('disconnect', () => process.exit())
process.send?.({ port, ca })
