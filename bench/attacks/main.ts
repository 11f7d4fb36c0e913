// Runs ByzFL's attacks by 4 of 20 nodes against the hub's merge, with and without adaptive clipping and capped weights.
// node bench/attacks/main.ts [--rounds 20] [--python PATH] [--out FILE]
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { parseArgs } from 'node:util'

import { formatRow, report, type Row, row } from '#build/report/rows.ts'
import { getBenchmarkPython, readPins, readRequirements } from '#e2e/clients/python-venv.ts'
import { CommittedRound, type MergedRound } from '#e2e/faults/audit/committed-round.ts'
import { Protection } from '#federation/privacy/settings.ts'
import { type Distribution, readDigits } from '../digits.ts'
import { flipLabels, measureAccuracy, PARAMETERS, toSamples, train } from './softmax.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)

interface Attack {
  /** ByzFL's class. */
  readonly attack: string
  readonly arguments?: Readonly<Record<string, number>>
  /** The hostile nodes claim this many times their samples. */
  readonly claim?: number
  /** maxSamples, as a multiple of a node's samples. */
  readonly cap?: number
}

const NODES = 20
const HOSTILE = 4
const SAMPLES = 200
const STRONG = { attack: 'InnerProductManipulation', arguments: { tau: 10 } }
const ATTACKS: readonly Attack[] = [
  ...['SignFlipping', 'InnerProductManipulation', 'Optimal_InnerProductManipulation'].map((attack) => ({
    attack,
  })),
  ...['ALittleIsEnough', 'Optimal_ALittleIsEnough', 'Mimic', 'Inf', 'Gaussian'].map((attack) => ({ attack })),
  { attack: 'LabelFlipping' },
  STRONG,
  { attack: 'Gaussian', arguments: { sigma: 100 } },
  { attack: 'SignFlipping', claim: 1000 },
  { ...STRONG, claim: 1000, cap: 2 },
  { ...STRONG, claim: 1000, cap: 10 },
]

const { values: options } = parseArgs({
  options: { rounds: { type: 'string', default: '20' }, python: { type: 'string' }, out: { type: 'string' } },
})
const python = options.python ?? (await getBenchmarkPython(await readRequirements(REQUIREMENTS)))
const peer = spawn(python, [new URL('peer.py', import.meta.url).pathname], {
  stdio: ['pipe', 'pipe', 'inherit'],
})
const answers = createInterface({ input: peer.stdout })[Symbol.asyncIterator]()

async function callPeer(
  attack: Attack,
  vectors: Float32Array[],
  norm: number | undefined,
): Promise<Float32Array> {
  const encoded = vectors.map(({ buffer }) => Buffer.from(buffer).toString('base64'))
  peer.stdin.write(
    `${JSON.stringify({ arguments: {}, ...attack, vectors: encoded, norm, hostile: HOSTILE })}\n`,
  )
  const answer = await answers.next()
  if (answer.done) throw new Error(`ByzFL failed in ${attack.attack}`)
  return new Float32Array(Uint8Array.from(Buffer.from(answer.value, 'base64')).buffer)
}

function prepare(distribution: Distribution) {
  const digits = readDigits(distribution, NODES, 1)
  return {
    nodes: digits.clients.map((rows) => toSamples(digits, rows)),
    test: toSamples(digits, digits.test),
  }
}

/** Returns the final accuracy. The attackers see all honest updates and the clipping norm, and send the same update. */
async function run({ nodes, test }: ReturnType<typeof prepare>, attack?: Attack, protection?: Protection) {
  const { clipping } = protection ?? {}
  const nextClippingNorm = clipping?.type === 'Adaptive' ? clipping.initialNorm : undefined
  let previous: MergedRound = { parameters: new Float32Array(PARAMETERS), nextClippingNorm }
  for (let round = 0; round < Number(options.rounds); round++) {
    const { parameters } = previous
    const honest = nodes.slice(attack ? HOSTILE : 0).map((samples) => train(parameters, samples))
    const updates = honest.map((values) => ({ values, samples: SAMPLES }))
    if (attack) {
      // ByzFL's LabelFlipping averages updates that were trained on flipped labels.
      const flipped = attack.attack === 'LabelFlipping' ? nodes.slice(0, HOSTILE).map(flipLabels) : undefined
      const seen = flipped?.map((samples) => train(parameters, samples)) ?? honest
      const values = await callPeer(attack, seen, previous.nextClippingNorm)
      for (let i = 0; i < HOSTILE; i++) updates.push({ values, samples: SAMPLES * (attack.claim ?? 1) })
    }
    await using committed = await CommittedRound.create({ protection, previous, updates })
    previous = await committed.merge()
  }
  return measureAccuracy(previous.parameters, test)
}

function describe(attack: Attack | undefined): string {
  if (!attack) return 'no attack'
  return [
    attack.attack,
    ...Object.entries(attack.arguments ?? {}).map(([name, value]) => `${name} ${value}`),
    ...(attack.claim ? [`${attack.claim} times the samples`] : []),
    ...(attack.cap ? [`maxSamples ${attack.cap} times a node's`] : []),
  ].join(', ')
}

const rows: Row[] = []
for (const distribution of ['IID', 'non-IID'] as const) {
  const data = prepare(distribution)
  const clean = await run(data)
  for (const attack of [undefined, ...ATTACKS]) {
    const protection = Protection.parse({
      clipping: { type: 'Adaptive' },
      maxSamples: SAMPLES * (attack?.cap ?? 1),
    })
    const clipped = await run(data, attack, protection)
    const plain = attack ? await run(data, attack) : clean
    const measured = row({
      name: `accuracy lost, ${distribution}, ${describe(attack)}`,
      value: clean - clipped,
      goal: 5,
      unit: 'points',
      direction: 'atMost',
      note: `${clipped.toFixed(1)} % against ${plain.toFixed(1)} % with plain FedAvg`,
    })
    process.stderr.write(`${formatRow(measured)}\n`)
    rows.push(measured)
  }
}
peer.stdin.end()
report({ rows, versions: await readPins(REQUIREMENTS, ['byzfl']) })
