/* `make faults T=e2e/faults/sites`: the ledger of three sites under faults, and sites beside a node with privacy. */
import { writeFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { join } from 'node:path'
import { type Row, row } from '#build/report/rows.ts'
import { startSite } from '#e2e/sites/site.ts'
import { decodeModel } from '#training/onnx/read.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { startCenter } from '#e2e/sites/center.ts'
import { runSiteLedger } from '#e2e/sites/ledger.ts'
import { WARD_ROWS, createVisits } from '#e2e/sites/manifests.ts'
import { type Trained, startMixedFederation } from '#e2e/sites/mixed.ts'
import { FaultyLink, NetworkFaults } from '../ledger/faulty-link.ts'
import { Rng } from '../ledger/rng.ts'
import { runOnCluster } from '../on-cluster.ts'

const ROUNDS = 30
const rng = new Rng('sites')
const atMost = (name: string, value: number, unit: string, others = {}): Row =>
  row({ name, value, goal: 0, direction: 'atMost', unit, ...others })

async function auditUnderFaults(): Promise<Row> {
  await using stack = new AsyncDisposableStack()
  const center = stack.adopt(await startCenter(), ({ stop }) => stop())
  const faults = new NetworkFaults(rng.fork('links'), 40_000)
  const link = stack.adopt(
    await FaultyLink.open(
      () => center.port,
      () => faults.draw(),
    ),
    (open) => open.close(),
  )
  const file = join(center.folder, 'visits.csv')
  await writeFile(file, createVisits(0))
  const settings = {
    ...center,
    hub: `127.0.0.1:${link.port}`,
    flags: [`--dataset=visits=${file}`],
    policy: {},
  }
  const members = await Promise.all(['a', 'b', 'c'].map((name) => startSite({ ...settings, name })))
  for (const { program } of members) stack.defer(() => program.kill())
  await center.apply('default', ...members.map(({ manifest }) => manifest))
  const kills = { site: 0, hub: 0, operator: 0 }
  const disturb = async (round: number): Promise<void> => {
    faults.begin(4)
    await sleep(rng.between(0, 800))
    const victim = rng.pick({ site: 2, hub: 1, operator: 1 })
    kills[victim] += 1
    const program = victim === 'hub' ? center.hub : members[round % members.length]?.program
    await (victim === 'operator' ? center.restartOperator() : program?.kill().then(() => program.start()))
  }
  const findings = await runSiteLedger(center, members, { rounds: ROUNDS, pauseSeconds: 0.4, disturb })
  for (const finding of findings) process.stdout.write(`${finding}\n`)
  const note = `${ROUNDS * members.length} updates; ${kills.site} kills of a site, ${kills.hub} of the hub, ${kills.operator} of the operator, ${link.counts.reset + link.counts.mute} connections set to break`
  return atMost("sites' updates lost or counted twice", findings.length, 'updates', { note })
}

const readWeights = ({ model }: Trained): number[] =>
  (decodeModel(model).graph?.initializer ?? []).flatMap(({ rawData }) => [
    ...new Float32Array(Uint8Array.from(rawData).buffer),
  ])

const ledger = await auditUnderFaults()
const topology = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 3) }
await runOnCluster({ name: 'sites', topology }, async (cluster) => {
  await using federation = await startMixedFederation(cluster)
  const [masked = [], reference = []] = (
    await federation.train('masked', 'None', {
      privacy: { secureAggregation: { minMembers: 3 } },
      aggregation: { maxSamples: 200 },
    })
  ).map(readWeights)
  if (!masked.some((weight) => Math.abs(weight) > 0.1)) throw new Error('the masked campaign has not trained')
  const difference = Math.max(...masked.map((weight, index) => Math.abs(weight - (reference[index] ?? NaN))))
  const budget = { dataset: 'visits', protects: 'Rows', epsilon: 5, delta: 1e-5 }
  const [withSites, withNodes] = await federation.train('rows', 'None', WARD_ROWS, budget)
  return {
    rows: [
      ledger,
      atMost(
        'largest difference of a masked weight from that of three nodes',
        difference * 1e6,
        'millionths',
        { goal: 100 },
      ),
      atMost(
        'difference of the epsilon spent under a budget from that of three nodes',
        Math.abs(Number(withSites.epsilon) - Number(withNodes.epsilon)),
        'epsilon',
        { note: `${withSites.epsilon} with sites` },
      ),
    ],
  }
})
