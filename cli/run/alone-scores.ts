// Lists all metrics of each node alone on the test set. Scripts may read these lines.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { getErrorMessage } from '#util/errors.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import { getCandidates } from '#simulation/candidates.ts'
import { readSharedData } from '#simulation/fleet/tables.ts'
import type { AloneResult } from '#simulation/verdict/alone-trainer.ts'
import type { CompletedCampaign, Judgment } from '#simulation/verdict/judge.ts'
import { formatScores } from '../output/scores.ts'
import { isOfCampaign, type PodLog } from './data-reports.ts'

interface Place {
  readonly folder: CampaignFolder
  readonly round: CampaignFolder['rounds'][number]
  readonly root: string
  readonly logs: readonly PodLog[]
}

export async function formatTestScores(
  { round: campaign, test, merges }: CompletedCampaign,
  { alone }: Judgment,
  { folder, round, root, logs }: Place,
): Promise<string[]> {
  if (!test?.table || alone.size === 0) return []
  const devices = join(root, 'devices')
  const rejected = logs.filter((log) => log.rejection && isOfCampaign(log, campaign))
  const skipped: string[] = []
  const trained: string[] = []
  for (const [node, { dataset }] of getCandidates(folder, round)) {
    const result = alone.get(node)
    if (result !== undefined) trained.push(`  ${node}: ${describeResult(result)}`)
    if (merges?.rounds.has(node)) continue
    const problem = await findDataProblem(join(getDiskDir(devices, node), dataset.hostPath), dataset)
    const { rejection } = rejected.find(({ device }) => device === node) ?? {}
    if (problem === undefined && rejection)
      trained.push(`  ${node}: failed: ${rejection.reason}: ${rejection.detail}`)
    else skipped.push(`  ${node}: skipped: ${problem ?? 'it never trained in the campaign'}`)
  }
  const subject = folder.rounds.length > 1 ? `Alone in ${campaign.metadata.name}` : 'Alone'
  const unit = 'folders' in test.table ? 'files' : 'rows'
  return [
    `\n${subject}, each device training only on its own ${unit}, scored on the same test ${unit}:`,
    ...skipped,
    ...trained,
  ]
}

function describeResult(result: AloneResult | string): string {
  if (typeof result === 'string') return `failed: ${result}`
  return result.scoredOn === 'TestSet'
    ? formatScores(result.metrics)
    : 'failed: the test set does not fit the model'
}

async function findDataProblem(path: string, dataset: NodeDataset): Promise<string | undefined> {
  if (!existsSync(path)) return 'no data file'
  const reading = readSharedData([join(path, dataset.files ?? '')], dataset)
  return await reading.then(({ rows }) => (rows === 0 ? 'no samples' : undefined), getErrorMessage)
}
