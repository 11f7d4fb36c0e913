// Checks on a real API server which permissions the default Kubernetes roles grant on Tributary's kinds.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { renderChart } from './testing/helm.ts'

let server: ApiServer
let kubectl: Kubectl

beforeAll(async () => {
  server = await shareApiServer()
  kubectl = createKubectl(server)
  const items = (await renderChart()).filter(({ kind }) => kind === 'ClusterRole')
  await kubectl(['apply', '--filename=-'], { apiVersion: 'v1', kind: 'List', items })
}, 180_000)

afterAll(async () => {
  await server.stop()
})

/** No controller aggregates roles here, so this function evaluates the role's aggregation selector. */
async function getAggregatedRoles(role: string): Promise<string[]> {
  const path = '{.aggregationRule.clusterRoleSelectors[0].matchLabels}'
  const labels = await kubectl(['get', 'clusterrole', role, `--output=jsonpath=${path}`])
  if (labels === '') return [role]
  const selector = Object.entries(JSON.parse(labels) as object).map((label) => label.join('='))
  const parts = ['get', 'clusterroles', `--selector=${selector.join()}`]
  return (await kubectl([...parts, '--output=jsonpath={.items[*].metadata.name}'])).split(' ')
}

async function getRules(
  user: string,
): Promise<{ apiGroups: string[]; resources: string[]; verbs: string[] }[]> {
  const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectRulesReview' }
  const create = ['create', '--filename=-', '--validate=false', `--as=${user}`]
  return JSON.parse(
    await kubectl([...create, '--output=jsonpath={.status.resourceRules}'], {
      ...review,
      spec: { namespace: 'default' },
    }),
  ) as Awaited<ReturnType<typeof getRules>>
}

async function getPermissions(user: string): Promise<Record<string, string>> {
  const grants = (await getRules(user))
    .filter(({ apiGroups }) => apiGroups.includes('tributary.dev'))
    .flatMap(({ resources, verbs }) => resources.map((resource) => ({ resource, verbs })))
  return Object.fromEntries(
    [...Map.groupBy(grants, ({ resource }) => resource)].map(([resource, all]) => [
      resource,
      [...new Set(all.flatMap(({ verbs }) => verbs))].sort().join(' '),
    ]),
  )
}

const read = 'get list watch'
const write = 'create delete deletecollection get list patch update watch'

const viewer = {
  federatedrounds: read,
  edgemodels: read,
  campaignrecords: read,
  deviceprofiles: read,
  privacybudgets: read,
  sites: read,
}
const author = { ...viewer, federatedrounds: write, edgemodels: write }

it.each([
  { role: 'view', want: viewer },
  { role: 'edit', want: { ...author, campaignrecords: write } },
  { role: 'admin', want: { ...author, campaignrecords: write } },
  { role: 'tributary-author', want: { ...viewer, federatedrounds: write } },
  { role: 'tributary-deviceprofile-edit', want: { deviceprofiles: write } },
  { role: 'tributary-privacybudget-edit', want: { privacybudgets: write } },
])(
  'grants exactly the expected verbs, and none on status subresources (role $role)',
  async ({ role, want }) => {
    for (const [index, part] of (await getAggregatedRoles(role)).entries())
      await kubectl(['create', 'rolebinding', `${role}-${index}`, `--clusterrole=${part}`, `--user=${role}`])
    await expect.poll(() => getPermissions(role), { timeout: 30_000 }).toEqual(want)
  },
)

it('lets an author pull models, and push them only with tributary-edit', async () => {
  const listTransfers = async (): Promise<string[]> => {
    const resources = (await getRules('bo')).flatMap((rule) => rule.resources)
    return ['edgemodels/pull', 'edgemodels/push'].filter((resource) => resources.includes(resource))
  }
  await kubectl(['create', 'rolebinding', 'bo', '--clusterrole=tributary-author', '--user=bo'])
  await expect.poll(listTransfers, { timeout: 30_000 }).toEqual(['edgemodels/pull'])
  await kubectl(['create', 'rolebinding', 'bo-models', '--clusterrole=tributary-edit', '--user=bo'])
  await expect.poll(listTransfers, { timeout: 30_000 }).toEqual(['edgemodels/pull', 'edgemodels/push'])
})

it('gives an author no access to pods, Secrets or roles, and none outside Tributary but to events', async () => {
  await kubectl(['create', 'rolebinding', 'ada', '--clusterrole=tributary-author', '--user=ada'])
  const listOthers = async (user: string): Promise<string[]> =>
    (await getRules(user))
      .filter(({ apiGroups }) => !apiGroups.some((group) => group.endsWith('tributary.dev')))
      .map(({ resources, verbs }) => [...resources, ...verbs].join(' '))
  const ofEveryone = new Set(await listOthers('nobody'))
  await expect
    .poll(async () => (await listOthers('ada')).filter((rule) => !ofEveryone.has(rule)), { timeout: 30_000 })
    .toEqual([`events ${read}`])
})
