// Checks on a real API server which permissions the default Kubernetes roles grant on the three kinds.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startApiServer, type ApiServer } from '#e2e/cluster/api-server.ts'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { renderChart } from './testing/helm.ts'

let server: ApiServer
let kubectl: Kubectl

beforeAll(async () => {
  server = await startApiServer()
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

async function getPermissions(user: string): Promise<Record<string, string>> {
  const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectRulesReview' }
  const create = ['create', '--filename=-', '--validate=false', `--as=${user}`]
  const rules = JSON.parse(
    await kubectl([...create, '--output=jsonpath={.status.resourceRules}'], {
      ...review,
      spec: { namespace: 'default' },
    }),
  ) as { apiGroups: string[]; resources: string[]; verbs: string[] }[]
  const grants = rules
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

it.each([
  {
    role: 'view',
    want: { federatedrounds: read, edgemodels: read, campaignrecords: read, deviceprofiles: read },
  },
  {
    role: 'edit',
    want: { federatedrounds: write, edgemodels: write, campaignrecords: write, deviceprofiles: read },
  },
  {
    role: 'admin',
    want: { federatedrounds: write, edgemodels: write, campaignrecords: write, deviceprofiles: read },
  },
  { role: 'tributary-deviceprofile-edit', want: { deviceprofiles: write } },
])(
  'grants exactly the expected verbs, and none on status subresources (role $role)',
  async ({ role, want }) => {
    for (const [index, part] of (await getAggregatedRoles(role)).entries())
      await kubectl(['create', 'rolebinding', `${role}-${index}`, `--clusterrole=${part}`, `--user=${role}`])
    await expect.poll(() => getPermissions(role), { timeout: 30_000 }).toEqual(want)
  },
)
