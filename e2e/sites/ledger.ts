// Runs the ledger's trainer as a registered command at each site, and audits the version that a site then stores.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { auditLedger, createInitialModel } from '#e2e/product/trainer/ledger.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import { checkoutFolder } from '#build/common/paths.ts'
import { ensureClientsPython } from '../clients/python.ts'
import { type Center, eventually } from './center.ts'
import { toModelFile, toResource, wardCampaign, wardProfile } from './manifests.ts'
import type { TestSite } from './site.ts'

interface LedgerOptions {
  readonly rounds: number
  readonly pauseSeconds: number
  /** Called once in each round that is seen, except the last. */
  readonly disturb: (round: number) => Promise<void>
}

/** Returns the updates that were lost or counted twice. */
export async function runSiteLedger(
  center: Center,
  members: readonly TestSite[],
  { rounds, pauseSeconds, disturb }: LedgerOptions,
): Promise<string[]> {
  const nodes = members.map(({ name }) => name)
  const command = [
    'env',
    `PYTHONPATH=${join(checkoutFolder, 'python/src')}`,
    await ensureClientsPython(),
    '-B',
    join(import.meta.dirname, 'ledger_trainer.py'),
  ]
  for (const site of members)
    await site.setPolicy({ approval: 'Automatic', trainers: { ledger: { command, datasets: ['visits'] } } })
  const container = { image: 'ledger', config: { nodes: nodes.join(), pauseSeconds: String(pauseSeconds) } }
  await center.apply(
    'default',
    wardProfile(),
    toModelFile('ledger', createInitialModel(nodes.length)),
    toResource('EdgeModel', 'ledger', {
      source: { storageUri: 'configmap://ledger/model.onnx' },
      serving: { nodeSelector: {}, includeSites: true },
    }),
    wardCampaign('ledger', 'ledger', nodes.length, {
      rounds,
      training: undefined,
      trainer: { type: 'Container', container },
    }),
  )
  for (const site of members)
    await site.command('approve', (await site.reach('ledger', 'AwaitingApproval')).id ?? '')
  const waitBeyond = (round: number) =>
    eventually(`round ${round + 1}`, async () => {
      const { status } =
        (await center.client.get(federatedRounds, { namespace: 'default', name: 'ledger' })) ?? {}
      const finished = status?.history?.[0]?.round ?? 0
      if (finished > round) return finished
      throw new Error(JSON.stringify(status))
    })
  for (let round = await waitBeyond(0); round < rounds; round = await waitBeyond(round)) await disturb(round)
  const stored = join(members[0]?.paths.agent ?? '', 'weights/default/ledger/current/model.safetensors')
  const model = await eventually('the trained version', () =>
    readFile(stored).then((bytes) => !bytes.equals(createInitialModel(nodes.length)) && bytes),
  )
  return auditLedger(model, { nodes, rounds })
}
