// Ordinary kubectl commands with which a namespace's administrator would get host access without the policies.
import { CommandError } from '#build/common/run.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'
import type { Pod } from '#operator/kube/resources.ts'
import { asTeam, DATA_DIR, TIMEOUT_MS } from './team.ts'

const BY_POLICY = "ValidatingAdmissionPolicy 'tributary-shared-nodes-"
const CREATE = ['create', '--filename=-']
/** No node has this image, so nothing would run if a policy failed. */
const IMAGE = 'tributary.invalid/none:1'
const HOST_POD = {
  containers: [{ name: 'main', image: IMAGE, imagePullPolicy: 'Never' }],
  tolerations: [{ operator: 'Exists' }],
  volumes: [{ name: 'host', hostPath: { path: DATA_DIR } }],
}

/** Each route's result: whether a policy rejected it. */
export async function tryRoutes(cluster: Cluster, own: Record<string, Pod>): Promise<Map<string, boolean>> {
  const isRejected = (args: string[], input?: object): Promise<boolean> =>
    asTeam(cluster, args, input).then(
      () => false,
      (error: unknown) => error instanceof CommandError && error.stderr.includes(BY_POLICY),
    )
  const results = new Map<string, boolean>()
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'host' }, spec: HOST_POD }
  results.set('a pod', await isRejected(CREATE, pod))
  for (const kind of ['Deployment', 'DaemonSet'])
    results.set(`a ${kind}`, await arePodsRejected(cluster, kind))
  for (const [role, { metadata, spec }] of Object.entries(own)) {
    const { name, labels, ownerReferences } = metadata
    const copy = { ...pod, metadata: { name: `copy-${name}`, labels, ownerReferences }, spec }
    results.set(`a copy of a ${role}`, await isRejected(CREATE, copy))
    results.set(
      `a changed image of a ${role}`,
      await isRejected(['set', 'image', `pod/${name}`, `*=${IMAGE}`]),
    )
    results.set(`a debug container in a ${role}`, await isRejected(['debug', name, `--image=${IMAGE}`]))
    results.set(`exec in a ${role}`, await isRejected(['exec', name, '--', 'true']))
  }
  results.set(
    'a token for the hub',
    await isRejected(['create', 'token', 'default', `--audience=${TOKEN_AUDIENCE}`]),
  )
  const collectors = 'daemonset/traffic-collector'
  results.set('an edited DaemonSet', await isRejected(['set', 'image', collectors, `*=${IMAGE}`]))
  const reserved = aWorkload('DaemonSet', 'copy', own['collector']?.metadata.labels ?? {})
  results.set("a DaemonSet with the collectors' labels", await isRejected(CREATE, reserved))
  return results
}

const aWorkload = (kind: string, name: string, labels: object) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: HOST_POD } },
})

/** As with Pod Security, the workload is accepted, and its controller reports why it has no pods. */
async function arePodsRejected(cluster: Cluster, kind: string): Promise<boolean> {
  const name = kind.toLowerCase()
  await asTeam(cluster, CREATE, aWorkload(kind, name, { app: name }))
  const creator = kind === 'Deployment' ? 'ReplicaSet' : kind
  const events = ['get', 'events', `--field-selector=reason=FailedCreate,involvedObject.kind=${creator}`]
  const result = await waitFor({ what: `the ${kind}'s pods`, timeoutMs: TIMEOUT_MS }, async () => {
    if (await asTeam(cluster, ['get', 'pods', `--selector=app=${name}`, '--output=name'])) return 'created'
    return (await asTeam(cluster, events)).includes(BY_POLICY) ? 'rejected' : undefined
  })
  await asTeam(cluster, ['delete', kind, name, '--cascade=foreground'])
  return result === 'rejected'
}
