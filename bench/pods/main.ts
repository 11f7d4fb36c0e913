/*
 * Measures the chart's own pods on one edge node of a real cluster, first for the previous release and then for this
 * checkout: their memory, and how long serving stops when the agent's settings change.
 * node bench/pods/main.ts [--keep] [--out FILE]
 */
import { step } from '#build/common/progress.ts'
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { LAST_RELEASE, VERSIONS } from '#e2e/compatibility/release.ts'
import { runOnCluster } from '#e2e/faults/on-cluster.ts'
import { loadRelease } from '#e2e/faults/upgrade/released.ts'
import { deleteNamespace, deployModel, EXAMPLE } from '#e2e/product/campaign-namespace.ts'
import { CHART, installRelease, NAMESPACE } from '#e2e/product/install.ts'
import { waitForServed } from '#e2e/product/request-load.ts'
import { imagesUp } from '#e2e/product/up.ts'

import type { Memory } from '../processes.ts'
import { median } from '../statistics.ts'
import { measurePods } from './memory.ts'
import { measureRestart, type Restart } from './restart.ts'

const RESTARTS = 5
const PREVIOUS = VERSIONS[LAST_RELEASE]
const REF = { namespace: 'present', name: EXAMPLE }
const AGENTS = ['daemonset/tributary-agent', `--namespace=${NAMESPACE}`]
const topology = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 2) }

await runOnCluster(
  { name: 'pods', topology },
  async (cluster, progress) => {
    const released = await loadRelease(cluster, progress)
    const before = await step(progress, `release ${PREVIOUS}`, () => measure(cluster, released, 'released'))
    await deleteNamespace(cluster, 'released')
    await waitForServed(cluster, { ...REF, namespace: 'released' }, 0)
    const now = await step(progress, 'this checkout', () => measure(cluster, CHART, REF.namespace))
    const restarts = await step(progress, 'restarts', () => alternate(cluster, now.template, before.template))
    const compareRestarts = (name: string, part: keyof Restart): Row => {
      const [ours = [], theirs = []] = restarts.map((list) => list.map((each) => each[part]))
      return compareSeconds(name, ours, theirs)
    }
    const rows = [
      ...compareMemory('agent and fetcher', now.memory.serving, before.memory.serving),
      ...compareMemory('training pod', now.memory.training, before.memory.training),
      ...compareMemory('idle collector', now.memory.collector, before.memory.collector),
      compareRestarts('gap in serving when an agent is replaced', 'gap'),
      compareRestarts('the part of that gap after the new agent’s process has started', 'start'),
      compareRestarts('the new agent’s CPU time until its first prediction', 'processor'),
      compareRestarts('time from the last prediction until the new agent is Ready', 'unready'),
    ]
    return { rows }
  },
  imagesUp,
)

async function measure(cluster: Cluster, chart: string, namespace: string) {
  const ref = { namespace, name: EXAMPLE }
  await installRelease(cluster, { chart })
  await deployModel(cluster, namespace)
  await waitForServed(cluster, ref, 1)
  const memory = await measurePods(cluster, ref)
  const template = await cluster.kubectl(['get', ...AGENTS, '--output=jsonpath={.spec.template}'])
  return { memory, template }
}

/** Switches between the pod templates of both charts, so that a change in the machine's load affects both alike. */
async function alternate(cluster: Cluster, present: string, released: string): Promise<Restart[][]> {
  const switchTo = (template: string) =>
    measureRestart(cluster, REF, async () => {
      const patch = `[{"op": "replace", "path": "/spec/template", "value": ${template}}]`
      await cluster.kubectl(['patch', ...AGENTS, '--type=json', `--patch=${patch}`])
    })
  const ours: Restart[] = []
  const theirs: Restart[] = []
  for (let count = 0; count < RESTARTS; count++) {
    theirs.push(await switchTo(released))
    ours.push(await switchTo(present))
  }
  return [ours, theirs]
}

function compareMemory(pod: string, ours: Memory, theirs: Memory): Row[] {
  return (['resident', 'proportional'] as const).map((kind) =>
    row({
      name: `${pod}, ${kind} memory, relative to ${PREVIOUS}`,
      value: ours[kind] / theirs[kind],
      goal: 1,
      direction: 'atMost',
      note: `${ours[kind].toFixed(0)} MB against ${theirs[kind].toFixed(0)} MB`,
    }),
  )
}

function compareSeconds(name: string, ours: readonly number[], theirs: readonly number[]): Row {
  const format = (seconds: readonly number[]) =>
    `${median(seconds).toFixed(2)} s (${Math.min(...seconds).toFixed(1)} to ${Math.max(...seconds).toFixed(1)})`
  return row({
    name: `${name}, relative to ${PREVIOUS}`,
    value: median(ours) / median(theirs),
    goal: 1,
    direction: 'atMost',
    note: `${format(ours)} against ${format(theirs)}`,
  })
}
