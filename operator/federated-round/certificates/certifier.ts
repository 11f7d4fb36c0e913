// Certifies the identity keys that training pods report for secure aggregation. The keys reach the operator in the
// pods' status, so the hub has no say in them.
//
// Anyone who may create pods can copy a training pod's name, labels and owner, but not its UID. So the operator marks
// each pod that it creates with a keyed digest of the UID, and certifies only pods with that mark.
import { createIssuer, parseKeyReport } from '#federation/privacy/masking/certificate.ts'
import { deriveKey, fromText, getPublicKey } from '#federation/privacy/masking/keys.ts'
import { LABELS } from '#crds/common/names.ts'
import { memoize } from '#util/memoize.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { type Pod, pods } from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import { PREPARE_CONTAINER } from '#operator/pods/edge-pod.ts'
import type { PodView } from '#operator/runtime/types.ts'
import { toTrainingPodView } from '#operator/runtime/views.ts'

const FOREIGN =
  'the operator did not create this pod, or did so with another certificate key; it replaces the pod'
const UNREPORTED = `the status of the init container ${PREPARE_CONTAINER} has no identity key; the operator replaces the pod. If this repeats, check that the node's kubelet reports termination messages`

export class Certifier {
  /** Pods verify each other's certificates with this key. */
  readonly publicKey: string
  readonly #secret: Buffer
  readonly issue: ReturnType<typeof createIssuer>

  constructor(secret: string) {
    this.publicKey = getPublicKey('Ed25519', secret)
    this.#secret = fromText(secret)
    this.issue = createIssuer(secret)
  }

  /** Does nothing if the name is taken. If the operator stops between its two requests, the pod is replaced later. */
  async createPod(client: KubeClient, desired: Applied<Pod>): Promise<void> {
    try {
      const created = await client.create(pods, desired)
      const { namespace, name, uid } = created.metadata
      const labels = { [LABELS.origin]: this.#mark(created) }
      await client.mergePatch(pods, { namespace, name }, { metadata: { uid, labels } })
    } catch (error) {
      if (!(error instanceof ApiError && error.reason === 'AlreadyExists')) throw error
    }
  }

  /** The pod's view with its certificate, or with the reason why it will never get one. */
  readonly toView = memoize((pod: Pod): PodView => {
    const view = toTrainingPodView(pod)
    const report = findReport(pod)
    const reject = (message: string): PodView => ({
      ...view,
      needsReplacement: true,
      // Until the init container has run, the mark may still be on its way.
      ...(report !== undefined && view.reason === '' && { reason: 'NotCertified', message }),
    })
    if (pod.metadata.labels?.[LABELS.origin] !== this.#mark(pod)) return reject(FOREIGN)
    if (report === undefined) return view
    const key = parseKeyReport(report)
    if (key === undefined) return reject(UNREPORTED)
    const identity = { campaign: getCampaign(pod), node: view.node, podUid: view.uid, key }
    return { ...view, certificate: this.issue(identity) }
  })

  /** Covers the target node too, because a pod could be bound to another one. */
  #mark(pod: Pod): string {
    const { uid, node } = toTrainingPodView(pod)
    return deriveKey(this.#secret, ['pod', getCampaign(pod), node, uid]).toString('hex', 0, 16)
  }
}

function getCampaign({ metadata }: Pod): string {
  return metadata.labels?.[LABELS.federatedRound] ?? ''
}

/** The init container's termination message, once it has succeeded. */
function findReport({ status }: Pod): string | undefined {
  const ended = status?.initContainerStatuses?.find(({ name }) => name === PREPARE_CONTAINER)?.state
    ?.terminated
  return ended?.exitCode === 0 ? (ended.message ?? '') : undefined
}
