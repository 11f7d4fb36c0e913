/* `make faults T=e2e/faults/preflight`: seeds ten mistakes, and repairs them as `tributary preflight` says. */
import { once } from 'node:events'
import { type Progress, step } from '#build/common/progress.ts'
import { type Row, row } from '#build/report/rows.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { PreflightSite } from '#e2e/product/preflight-scenario.ts'
import { runOnCluster } from '../on-cluster.ts'
import { type Mistake, WAVES } from './mistakes.ts'

const topology = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 4) }
const none = (name: string, value: number, unit: string, note = ''): Row =>
  row({ name, value, goal: 0, direction: 'atMost', unit, note })

await runOnCluster({ name: 'preflight', topology }, async (cluster, progress) => {
  await using site = await PreflightSite.create(cluster, 'preflight')
  const waves = []
  for (const wave of WAVES)
    waves.push(
      await step(progress, wave.map(({ reason }) => reason).join(', '), () => runWave(site, wave, progress)),
    )
  const named = waves.flatMap((w) => w.named)
  const fixed = waves.flatMap((w) => w.fixed)
  const wrong = waves.flatMap((w) => w.wrong)
  const all = WAVES.flat()
  const unit = 'mistakes'
  const withCommand = all.filter(({ fix }) => fix).length
  return {
    rows: [
      row({
        name: 'mistakes named on the right node',
        value: named.length,
        goal: all.length,
        unit,
        note: named.join(', '),
      }),
      row({
        name: 'mistakes that the printed command repairs',
        value: fixed.length,
        goal: withCommand,
        unit,
        note: fixed.join(', '),
      }),
      none(
        'other failures, or checks that do not pass after the repairs',
        wrong.length,
        'checks',
        wrong.join(', '),
      ),
      none('pods left after a run', await site.countPods(), 'pods'),
      none('pods left after Ctrl-C', await interrupt(site, 'SIGINT'), 'pods'),
      none('pods left after SIGKILL and another run', await interrupt(site, 'SIGKILL'), 'pods'),
    ],
  }
})

async function runWave(site: PreflightSite, wave: readonly Mistake[], progress: Progress) {
  const nodes = edgeNodes(site.cluster)
  const seeded = wave.map((mistake, index) => {
    const node = nodes[index] ?? ''
    // Pod Security concerns the namespace, and so every node.
    const expected = (mistake.reason === 'PodSecurity' ? nodes : [node]).map(
      (each) => `${each} ${mistake.reason}`,
    )
    return { ...mistake, node, expected }
  })
  for (const { seed, node } of seeded) await seed(site, node, '')
  const before = await site.run()
  for (const { fix, undo, node } of seeded) {
    progress.note(`${node}: ${before.getCommand(node)}`)
    await (fix ?? undo)?.(site, node, before.getCommand(node))
  }
  const after = await site.run()
  const found = seeded.filter(
    ({ expected }) => before.exitCode === 1 && expected.every((each) => before.failures.includes(each)),
  )
  const isClean = after.exitCode === 0 && after.notRun === 0
  const unexpected = before.failures.filter((each) => !seeded.some(({ expected }) => expected.includes(each)))
  return {
    named: found.map(({ reason }) => reason),
    fixed: found.filter(({ fix }) => fix && isClean).map(({ reason }) => reason),
    wrong: [...unexpected, ...after.failures, ...Array<string>(after.notRun).fill('not run')],
  }
}

/** Stops a run once it has created its pods, and returns how many stay. */
async function interrupt(site: PreflightSite, signal: NodeJS.Signals): Promise<number> {
  const child = site.start()
  const closed = once(child, 'exit')
  await waitFor({ what: 'a probe', timeoutMs: 120_000 }, async () => (await site.countPods()) || undefined)
  child.kill(signal)
  await closed
  if (signal !== 'SIGKILL') return await site.countPods()
  const ended = [
    '--selector=tributary.dev/preflight',
    '--for=jsonpath={.status.phase}=Succeeded',
    '--timeout=110s',
  ]
  await site.cluster.kubectl(['wait', 'pods', `--namespace=${site.namespace}`, ...ended])
  await site.run()
  return await site.countPods()
}
