// Probes a site. The request is an annotation of its Site, which the operator signs, and the answer is in the status.
import { sleep } from '#util/sleep.ts'
import type { Node } from '#operator/kube/resources.ts'
import { PREFLIGHT_ANNOTATION } from '#crds/common/names.ts'
import { type SiteProbe, SiteProbeAnswer } from '#federation/sites/documents.ts'
import { tryParseJson } from '#util/attempt.ts'
import { getErrorMessage } from '#util/errors.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { sites } from '#operator/runtime/custom-resources.ts'
import { toSiteNode } from '#operator/runtime/sites.ts'
import { toNodeView } from '#operator/runtime/views.ts'
import { withoutPaths } from '#operator/site/assignments.ts'
import type { Probe } from './judge.ts'
import type { Input, Session, Subject } from './types.ts'

const POLL_MS = 1000

/** `note` says why the Sites are missing. */
export async function listSiteNodes(
  { profiles }: Input,
  nodes: readonly Node[],
  { reader }: Session,
): Promise<{ items: Node[]; note?: string | undefined }> {
  if (!profiles.some(({ spec }) => spec.includeSites)) return { items: [] }
  const { items, problem } = await reader.listIfAvailable(sites, {})
  const taken = new Set(nodes.map(({ metadata }) => metadata.name))
  return {
    items: items.filter(({ metadata }) => !taken.has(metadata.name)).map(toSiteNode),
    note: problem && `no site was checked: ${problem}`,
  }
}

/** Never throws. */
export async function probeSite(
  { node, campaign, dataset, labelLog, request, timeout }: Subject,
  id: string,
  { reader: { client }, signal }: Session,
): Promise<Probe> {
  const { name } = node.metadata
  const annotate = (value: string | null) =>
    client.mergePatch(sites, { name }, { metadata: { annotations: { [PREFLIGHT_ANNOTATION]: value } } })
  // A container trainer's data set names no labels.
  const data = { ...withoutPaths(dataset, labelLog), ...(request.depth === 'Access' && { unlabeled: true }) }
  try {
    await annotate(JSON.stringify({ id, dataset: campaign.spec.dataset, data, request } satisfies SiteProbe))
    for (const deadline = performance.now() + timeout * 1000; performance.now() < deadline;) {
      await sleep(POLL_MS, signal)
      const site = await client.get(sites, { name })
      if (!site) return { skipped: 'the Site was deleted' }
      if (toNodeView(toSiteNode(site)).ready !== 'True')
        return { node: toSiteNode(site), skipped: 'the site is offline' }
      const { data: answer } = SiteProbeAnswer.safeParse(tryParseJson(site.status?.preflight ?? ''))
      if (answer?.id === id)
        return { answer, skipped: answer.refusal ?? "the site's probe did not get that far" }
    }
    return { error: `the site did not answer within ${timeout} s` }
  } catch (error) {
    return error instanceof ApiError && error.status === 403
      ? { skipped: 'you may not read and patch Sites' }
      : { error: getErrorMessage(error) }
  } finally {
    await annotate(null).catch(() => undefined)
  }
}
