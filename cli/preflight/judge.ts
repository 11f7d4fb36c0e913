// Makes a node's row from the manifests, the node and its probe. Pure. A check passes only on evidence.
import { posix } from 'node:path'
import { parseQuantity } from '#crds/common/quantity.ts'
import { getPodLimit } from '#crds/federated-round/spec-access.ts'
import { classifyReadiness } from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import type { PreflightReason } from '#crds/problems/preflight.ts'
import { PreflightResult as Result } from '#federation/wire/reports/preflight.ts'
import { tryParseJson } from '#util/attempt.ts'
import { formatBinaryBytes as formatSize } from '#util/text/bytes.ts'
import type { Node, Pod } from '#operator/kube/resources.ts'
import { USER } from '#operator/pods/edge-pod.ts'
import { findObstacle } from '#operator/pods/taints.ts'
import { toNodeView, toPodView } from '#operator/runtime/views.ts'
import type { SiteProbeAnswer } from '#federation/sites/documents.ts'
import { getFix, isSite } from './fixes.ts'
import type { Subject } from './types.ts'

const OF_POD = ['node', 'arch', 'security', 'image'] as const
export const CHECKS = [...OF_POD, 'hub', 'trust', 'clock', 'memory', 'disk', 'access', 'data'] as const
export type Row = Record<(typeof CHECKS)[number], Outcome>
type Some = Partial<Record<keyof Row, Outcome | undefined>>
export interface Outcome extends Partial<ReturnType<typeof getFix>> {
  readonly status: 'Passed' | 'Failed' | 'NotRun'
  readonly reason?: PreflightReason
  /** What was measured, what is wrong, or why the check was not run. */
  readonly message?: string | undefined
}

/** The last state of the pod and its node, the API server's error, or why no pod was created. */
export type Probe = Partial<{ pod: Pod; node: Node; error: string; skipped: string; answer: SiteProbeAnswer }>

const MAX_SKEW_SECONDS = 30

const pass = (message?: string): Outcome => ({ status: 'Passed', message })
const skip = (message: string): Outcome => ({ status: 'NotRun', message })
const fail = (reason: PreflightReason, message: string): Outcome => ({ status: 'Failed', reason, message })
const FORBIDDEN = fail('PodSecurity', "the namespace's Pod Security level forbids host paths")
const NO_POD = skip('a site runs no pod')
const WITHOUT_POD = { arch: NO_POD, security: NO_POD, image: NO_POD }
const NO_ESTIMATE = skip('there is no estimate without a model file')

export function judgeNode(subject: Subject, probe: Probe): Row {
  const known = judgeFromApi({ ...subject, node: probe.node ?? subject.node })
  const probed = judgeProbe(subject, probe)
  const entries = CHECKS.map((check) => {
    // The API server's verdict on the pod counts more than the namespace's label.
    const found =
      (known[check]?.reason && check !== 'security' ? known[check] : probed[check]) ?? known[check]
    const outcome = found ?? skip(probe.skipped ?? 'the pod did not get that far')
    return [check, { ...outcome, ...(outcome.reason && getFix(outcome.reason, subject)) }]
  })
  const elsewhere = subject.level === 'Absent' && { security: skip('the namespace does not exist') }
  return { ...Object.fromEntries(entries), ...elsewhere } as Row
}

/** The checks that need no pod. */
export function judgeFromApi(subject: Subject): Some {
  const { node, level = '' } = subject
  if (isSite(subject)) return { node: judgeState(subject), ...WITHOUT_POD }
  const { architecture: arch = 'an unknown processor' } = node.status?.nodeInfo ?? {}
  const memory = judgeLimit(subject) ?? judgeMemory(subject, { freeMemoryBytes: Infinity })
  return {
    node: judgeState(subject),
    arch: ['amd64', 'arm64'].includes(arch) ? pass(arch) : fail('NodeUnsuitable', `${arch} has no image`),
    security: { privileged: pass(), baseline: FORBIDDEN, restricted: FORBIDDEN }[level],
    memory: memory.reason && memory,
  }
}

function judgeProbe(subject: Subject, { pod, error, answer }: Probe): Some {
  if (pod) return judgePod(subject, pod)
  if (!answer) return judgeError(error)
  if (answer.result) return { ...judgeResult(subject, answer.result), ...WITHOUT_POD }
  // The answer itself shows that the site reaches and trusts the hub.
  return {
    hub: pass(),
    trust: pass(),
    access: answer.isMissing ? fail('DataMissing', answer.refusal ?? '') : undefined,
  }
}

function judgeState({ node, campaign }: Subject): Outcome {
  const offline = classifyReadiness(toNodeView(node))
  if (offline) return fail('NodeOffline', toStatusCause(offline).message)
  const obstacle = findObstacle(toNodeView(node), campaign.spec.template.tolerations)
  if (!obstacle) return pass()
  const { message } = toStatusCause({ reason: 'NodeNotReady', ...obstacle })
  return fail('isCordoned' in obstacle ? 'NodeCordoned' : 'NodeUnsuitable', message)
}

/* eslint-disable tributary/no-message-parsing -- Kubernetes and the runtime give these causes only in their messages */
function judgeError(error: string | undefined): Some {
  if (error === undefined) return {}
  return error.includes('violates PodSecurity')
    ? { security: FORBIDDEN }
    : { node: fail('PodRejected', error) }
}

function judgePod(subject: Subject, pod: Pod): Some {
  const exit = pod.status?.containerStatuses?.[0]?.state?.terminated
  const { data: result } = Result.safeParse(tryParseJson(exit?.message ?? ''))
  const found = { security: pass(), ...(result && judgeResult(subject, result)) }
  return result && exit?.exitCode === 0 ? found : { ...found, ...judgeUnfinished(subject, pod) }
}

function judgeUnfinished(subject: Subject, pod: Pod): Some {
  const { settings } = subject
  const { name, reason, message } = toPodView(pod)
  if (reason === 'OOMKilled') return { memory: fail('MemoryLimitLow', 'the pod ran out of memory') }
  if (reason === 'OutOfmemory' || message.includes('Insufficient memory'))
    return {
      memory: fail(
        'NodeMemoryLow',
        `other pods' requests leave less than the ${formatSize(getRequest(subject))} that this pod requests; \`kubectl describe node\` lists them`,
      ),
    }
  const unusable = message.includes('exec format error') ? 'it is for another processor' : reason
  if (unusable !== reason || reason.includes('Image'))
    return { image: fail('ImageUnusable', `the node cannot run ${settings?.image}: ${unusable}`) }
  return {
    node: fail('PodFailed', `pod ${name} did not finish: ${reason ? `${reason}: ${message}` : 'no result'}`),
  }
}
/* eslint-enable tributary/no-message-parsing -- end of their messages */

function judgeResult(subject: Subject, result: Result): Some {
  const memory =
    (isSite(subject) ? undefined : judgeLimit(subject, result.tableBytes)) ?? judgeMemory(subject, result)
  const disk = judgeDisk(subject, result)
  return { image: pass(), memory, disk, ...judgeHub(subject, result), ...judgeAccess(subject, result) }
}

function judgeHub({ settings }: Subject, { hub, hubError, skewSeconds: skew }: Result): Some {
  const rest = skip('it needs a response of the hub')
  const row = { hub: pass(), trust: rest, clock: rest }
  const at = `at ${settings?.hubAddress} (${hubError})`
  if (hub === 'Unreachable') return { ...row, hub: fail('HubUnreachable', `pods cannot reach the hub ${at}`) }
  if (hubError === 'CERT_NOT_YET_VALID')
    return { ...row, clock: fail('ClockWrong', "the node's clock is before the hub's certificate") }
  if (hub === 'Untrusted')
    return { ...row, trust: fail('HubUntrusted', `pods do not trust the server ${at}`) }
  const trust = hub === 'Rejected' ? fail('TokenRejected', `the hub ${at} rejects the pod's token`) : pass()
  if (skew === undefined) return { ...row, trust }
  const wrong = fail('ClockWrong', `the node's clock differs from the hub's by ${skew} s`)
  return { ...row, trust, clock: Math.abs(skew) > MAX_SKEW_SECONDS ? wrong : pass() }
}

/** Kubernetes requests the limit if there is no request. */
function getRequest({ campaign }: Subject): number {
  const { requests, limits } = campaign.spec.template.resources
  return parseQuantity(requests?.['memory'] ?? limits?.['memory']) ?? 0
}

function judgeLimit({ campaign, memoryBytes = 0 }: Subject, tableBytes = 0): Outcome | undefined {
  const limit = getPodLimit(campaign.spec) ?? Infinity
  if (memoryBytes + tableBytes <= limit) return undefined
  const rows = tableBytes > 0 ? `, plus ${formatSize(tableBytes)} for this node's rows` : ''
  return fail(
    'MemoryLimitLow',
    `a pod needs up to ${formatSize(memoryBytes)}${rows}, but its limit is ${formatSize(limit)}`,
  )
}

function judgeMemory(
  subject: Subject,
  { freeMemoryBytes, tableBytes = 0 }: Pick<Result, 'freeMemoryBytes' | 'tableBytes'>,
): Outcome {
  const { node, memoryBytes, isRunning } = subject
  const allocatable = parseQuantity(node.status?.allocatable?.['memory']) ?? Infinity
  const needed = Math.max((memoryBytes ?? 0) + tableBytes, getRequest(subject))
  const free = Math.min(freeMemoryBytes, allocatable)
  if (isRunning && needed <= allocatable) return skip("the campaign's own pods may be using the memory")
  if (free < needed)
    return fail('NodeMemoryLow', `${formatSize(free)} is free, but a pod needs ${formatSize(needed)}`)
  return memoryBytes === undefined ? NO_ESTIMATE : pass(formatSize(free))
}

function judgeDisk(subject: Subject, { freeDiskBytes: free }: Result): Outcome {
  const { diskBytes, settings } = subject
  if (free > (diskBytes ?? 0)) return diskBytes === undefined ? NO_ESTIMATE : pass(formatSize(free))
  return fail(
    'DiskLow',
    `only ${formatSize(free)} can be written to ${isSite(subject) ? "the site's directory" : settings?.campaignsFolder}`,
  )
}

function judgeAccess(subject: Subject, result: Result): Some {
  const { collected, labelsFrom: { table: labels } = {} } = subject.dataset
  const [user, path] = isSite(subject)
    ? ["the site's user", `the site's path of ${subject.campaign.spec.dataset}`]
    : [
        `user ${USER}`,
        [subject.dataset, ...(labels ? [labels] : [])]
          .map(({ hostPath, files = '' }) => posix.join(hostPath, files))
          .join(' or '),
      ]
  const data = skip('the data cannot be opened')
  if (result.access === 'Denied') return { access: fail('DataDenied', `${user} may not read ${path}`), data }
  if (result.access !== 'Missing')
    return { access: result.access && pass(), data: judgeData(subject, result, path) }
  const missing = fail('DataMissing', `no file is at ${path}, or it links out of its directory`)
  return { access: collected && !labels ? skip('the sensor has stored no readings yet') : missing, data }
}

function judgeData({ request, campaign }: Subject, result: Result, path: string): Outcome | undefined {
  const { access, fits, missingColumns, dataError = 'it cannot be read or decoded' } = result
  if (missingColumns)
    return fail('ColumnsMissing', `${path} lacks the columns ${JSON.stringify(missingColumns)}`)
  if (fits === undefined) return access && skip('the files may not be read')
  if (!fits) return fail('DataUnusable', `${path}: ${dataError}`)
  if (request.depth === 'Names') return pass('names')
  return request.model || !campaign.spec.modelRef
    ? pass()
    : skip('it is readable, but the model file is absent')
}
