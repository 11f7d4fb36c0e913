// Reads the records and findings of a local run's campaigns, while its hub is still up.
import { join } from 'node:path'
import { diagnose, findingsFor } from '#insights/diagnosis/diagnose.ts'
import type { Finding } from '#insights/finding.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { isOfCampaign, type PodLog } from './data-reports.ts'
import type { EndedCampaign } from './keeper.ts'
import type { LocalCampaign } from './local-campaign.ts'
import { omitLogPointers } from './trainer-failures.ts'

/** Strips the prefix of each local disk, so that paths appear as they would on a node. */
export function toNodePaths(text: string, { nodes }: CampaignFolder, root: string): string {
  const disks = nodes.map(({ metadata }) => getDiskDir(join(root, 'devices'), metadata.name))
  return disks.reduce((rest, disk) => rest.replaceAll(disk, ''), text)
}

export async function listEndedCampaigns(
  local: LocalCampaign,
  folder: CampaignFolder,
  { root, logs }: { root: string; logs: readonly PodLog[] },
  now: number,
): Promise<EndedCampaign[]> {
  const { caches } = local
  const campaigns = caches.campaigns.list().map((each) => withRejections(each, logs))
  const models = caches.models.list().map((model) => (local.hasStartedAgents ? model : omitAgents(model)))
  const all = diagnose({ now, campaigns, models, profiles: caches.profiles.list(), isLocal: true })
  const ended = campaigns.map(async (campaign) => {
    const { namespace = '', name } = campaign.metadata
    const model = campaign.spec.modelRef?.name ?? ''
    const ofModel = findingsFor(all, { kind: 'EdgeModel', namespace, name: model })
    const own = findingsFor(all, { kind: 'FederatedRound', namespace, name })
    // A run also fails if the agents cannot serve the campaign's model.
    const findings = new Set([...own, ...ofModel.filter(({ severity }) => severity !== 'Info')])
    const clean = (message: string): string =>
      toNodePaths(omitLogPointers(message, campaign, local.listTrainers()), folder, root)
    return {
      campaign,
      record: await local.readRecord(campaign),
      findings: [...findings].map((finding) => mapMessages(finding, clean)),
    }
  })
  return await Promise.all(ended)
}

/** Agents that the run has not started are no problem of the model. */
function omitAgents(model: EdgeModelResource): EdgeModelResource {
  const conditions = model.status?.conditions?.filter(({ type }) => type !== 'RolledOut' && type !== 'Ready')
  return { ...model, status: { ...model.status, agents: undefined, conditions } }
}

/** Adds the nodes whose data error has not reached the status. Only its reason may leave a node's log. */
function withRejections(campaign: FederatedRoundResource, logs: readonly PodLog[]) {
  const participants = [...(campaign.status?.participants ?? [])]
  for (const { device: node, rejection } of logs.filter((log) => isOfCampaign(log, campaign))) {
    const reason = rejection?.reason
    if (reason && !participants.some((each) => each.node === node && each.reason === reason))
      participants.push({ node, reason, message: 'run the folder again to see the details' })
  }
  return { ...campaign, status: { ...campaign.status, participants } }
}

function mapMessages(finding: Finding, map: (message: string) => string): Finding {
  const { detail, nodes, affected } = finding
  return {
    ...finding,
    detail: detail && map(detail),
    nodes: nodes.map((group) => ({ ...group, message: map(group.message) })),
    affected: affected.map((effect) => ({ ...effect, detail: effect.detail && map(effect.detail) })),
  }
}
