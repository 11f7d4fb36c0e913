// Tests every import rule with a forbidden import. Otherwise, a typo in a path pattern would silently disable the rule.
// Also checks that allowed imports are accepted.
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { resolveAlias } from '#build/common/aliases.ts'
import { Sandbox, type Violations } from './sandbox.ts'

/** The importer is a file, or a directory if the file's name does not matter. */
type Import = readonly [importer: string, specifier: string]

/** Forbidden imports, keyed by the rule that must reject them. */
const REJECTED: Record<string, readonly Import[]> = {
  'no-cycles': [['hub/cycle-a.ts', './cycle-b.ts']],
  'no-unresolved': [['hub', './nowhere.ts']],
  'no-undeclared-package': [
    ['hub', 'undici'],
    ['build', 'undici'],
  ],
  'no-development-package-in-product': [
    ['operator', 'esbuild'],
    ['hub', 'esbuild'],
    ['libraries/util', 'esbuild'],
    ['libraries/data-readers', 'esbuild'],
    ['cli/libraries/dashboard/server', 'react'],
  ],
  'no-import-of-main': [
    ['operator/runtime', '#operator/main.ts'],
    ['edge-agent/trainer', '../main.ts'],
    ['e2e/cluster', '#operator/main.ts'],
  ],
  'no-test-in-product': [['hub', './hub.test.ts']],
  'no-tooling-in-product': [
    ['operator', '#build/common/run.ts'],
    ['hub', '#e2e/cluster/wait.ts'],
    ['charts', '#build/common/run.ts'],
    ['cli/libraries/local', '#e2e/cluster/wait.ts'],
    ['cli', '#build/common/run.ts'],
    ['cli', '../bench/fleet/steps.ts'],
  ],
  'examples-only-in-cli': [['cli/libraries/simulation', '../../../examples/digits/samples.ts']],
  'no-bench-in-tooling': [
    ['e2e', '../bench/fleet/steps.ts'],
    ['build', '../bench/fleet/steps.ts'],
  ],
  'no-charts-in-product': [
    ['hub', '#charts/rbac.ts'],
    ['cli', '#charts/rbac.ts'],
  ],
  'no-local-code-in-cluster': [
    ['hub', '#local/kube/client.ts'],
    ['operator', '#cli/model/inspect.ts'],
    ['libraries/data-readers', '#simulation/fleet/fleet.ts'],
  ],
  'no-import-of-cli': [
    ['cli/libraries/simulation', '#cli/model/inspect.ts'],
    ['cli/libraries/dashboard/server', '#cli/model/inspect.ts'],
  ],
  'init-sources-are-apart': [
    ['cli/init/tables', '#cli/init/events/log.ts'],
    ['cli/init/events', '#cli/init/tables/split.ts'],
  ],
  'insights-are-pure': [
    ['cli/libraries/insights', 'node:fs'],
    ['cli/libraries/insights', '#operator/kube/apply.ts'],
  ],
  'helpers-are-pure': [['libraries/util/text', 'node:fs']],
  'no-node-in-pages': [['cli/libraries/dashboard/web', 'node:fs']],
  'no-simulation-in-local': [['cli/libraries/local', '#simulation/fleet/fleet.ts']],
  'util-is-independent': [
    ['libraries/util', '#federation/wire/protocol.ts'],
    ['libraries/util', '#crds/common/names.ts'],
  ],
  'kernels-are-independent': [
    ['libraries/kernels', '#training/runtime/local-trainer.ts'],
    ['libraries/kernels', '#util/clock.ts'],
  ],
  'training-is-independent': [
    ['libraries/training/onnx', '#federation/wire/protocol.ts'],
    ['libraries/training/data', '#data-readers/read.ts'],
  ],
  'federation-is-independent': [
    ['libraries/federation/wire', '#operator/kube/apply.ts'],
    ['libraries/federation/wire', '../../../operator/kube/apply.ts'],
    ['libraries/federation/codecs', '#edge-agent/trainer/trainer.ts'],
    ['libraries/federation/codecs', '#crds/common/names.ts'],
    ['libraries/federation', '#data-readers/read.ts'],
    ['libraries/federation/hub.test.ts', '#hub/hub.ts'],
  ],
  'no-hub-in-federation': [['libraries/federation/coordinator', '#hub/campaigns/campaign-state.ts']],
  'no-program-in-data-readers': [
    ['libraries/data-readers', '#edge-agent/trainer/trainer.ts'],
    ['libraries/data-readers', '#hub/hub.ts'],
    ['libraries/data-readers', '#crds/common/names.ts'],
  ],
  'no-edge-code-in-cloud': [
    ['operator', '#edge-agent/trainer/trainer.ts'],
    ['hub', '#edge-agent/trainer/trainer.ts'],
    ['hub', '#data-readers/read.ts'],
    ['cli/libraries/local', '#edge-agent/trainer/trainer.ts'],
  ],
  'no-program-in-answers': [['libraries/answers', '#operator/kube/apply.ts']],
  'answers-need-no-readers': [['libraries/answers/outputs', '#data-readers/read.ts']],
  'no-program-in-collection': [['libraries/collection', '#operator/kube/apply.ts']],
  'no-cloud-code-in-edge': [
    ['edge-agent', '#hub/hub.ts'],
    ['edge-agent', '../hub/hub.ts'],
    ['edge-agent', '#operator/kube/apply.ts'],
    ['edge-agent', '#crds/common/names.ts'],
  ],
  'site-only-from-entries': [['edge-agent', '#site-agent/refusal.ts']],
  'no-kubernetes-in-site': [
    ['site-agent', '#crds/common/names.ts'],
    ['site-agent', '#collection/collector-config.ts'],
  ],
  'no-operator-in-site': [['site-agent', '#operator/kube/apply.ts']],
  'site-loads-profile-lazily': [['site-agent', '#site-agent/collection/profile.ts']],
  'no-operator-in-hub': [['hub', '#operator/edge-model/observe.ts']],
  'hub-uses-kube-only-at-startup': [['hub', '#operator/kube/apply.ts']],
  'operator-uses-hub-only-at-startup': [['operator/hub-client', '#hub/hub.ts']],
  'no-token-in-server': [
    ['edge-agent/model-server', '../fetcher/fetcher.ts'],
    ['edge-agent/model-server', '#federation/wire/token.ts'],
    ['edge-agent/model-server', '#federation/wire/channel.ts'],
    ['edge-agent/model-server', '#federation/wire/stream.ts'],
    ['edge-agent/model-server', '#federation/wire/transfer/http.ts'],
    ['edge-agent/model-server', '../imports-token.ts'],
  ],
  'crds-are-independent': [
    ['crds', '#hub/hub.ts'],
    ['crds', '#federation/wire/protocol.ts'],
    ['crds', 'pino'],
    ['crds', '#training/runtime/local-trainer.ts'],
  ],
  'only-wire-types-in-crds': [['crds', '#federation/wire/generated/tributary.ts']],
  'no-io-in-crds': [['crds', 'node:fs']],
  'kubernetes-client-only-in-kube': [
    ['libraries/federation/wire', '@kubernetes/client-node'],
    ['hub', '@kubernetes/client-node'],
    ['edge-agent', '@kubernetes/client-node'],
    ['crds', '@kubernetes/client-node'],
  ],
  'onnx-runtime-only-through-wrapper': [['libraries/training', 'onnxruntime-node']],
  'cdk8s-only-in-charts': [
    ['hub', 'cdk8s'],
    ['crds', 'constructs'],
  ],
  'no-io-in-pure-code': [
    ['libraries/federation/coordinator/campaign/decide.ts', 'node:fs'],
    ['operator/edge-model/decide.ts', 'crypto'],
    ['libraries/federation/aggregation/strategies', 'node:fs/promises'],
  ],
  'placement-imports-only-types': [['libraries/federation/coordinator/placement.ts', '#util/clock.ts']],
  'coordinator-layers': [
    ['libraries/federation/coordinator', './nodes/participation.ts'],
    ['libraries/federation/coordinator/store', '../nodes/participation.ts'],
  ],
  'hub-campaigns-layers': [['hub/campaigns/zones', '../campaign-state.ts']],
  'training-layers': [
    ['libraries/training/onnx', '../compiler/compile.ts'],
    ['libraries/training/operators', '../compiler/compile.ts'],
    ['libraries/training/compiler', '../runtime/local-trainer.ts'],
    ['libraries/training/manifest.ts', './compiler/compile.ts'],
  ],
  'data-readers-layers': [
    ['libraries/data-readers/table', '../formats/read.ts'],
    ['libraries/data-readers/windows', '../read.ts'],
    ['libraries/data-readers/media', '../table/errors.ts'],
    ['libraries/data-readers/formats', '../folders/hash.ts'],
  ],
  'federated-round-is-independent': [
    ['operator/federated-round', '../edge-model/observe.ts'],
    ['operator/federated-round', '#operator/device-profile/observe.ts'],
  ],
  'edge-model-is-independent': [['operator/edge-model', '../federated-round/observe.ts']],
  'device-profile-is-independent': [['operator/device-profile', '../edge-model/observe.ts']],
}

const ALLOWED: readonly Import[] = [
  ['operator/kube', '@kubernetes/client-node'],
  ['e2e/cluster', '@kubernetes/client-node'],
  ['libraries/training/onnx/onnx-runtime.ts', 'onnxruntime-node'],
  ['libraries/training/runtime', '../compiler/compile.ts'],
  ['libraries/training/runtime', '#util/clock.ts'],
  ['libraries/data-readers/windows', '../formats/read.ts'],
  ['libraries/data-readers', '#federation/wire/protocol.ts'],
  ['libraries/util', '#kernels/fallback.ts'],
  ['libraries/util', 'node:fs'],
  ['libraries/util', 'zod'],
  ['hub', '#federation/wire/protocol.ts'],
  ['hub', '#crds/common/names.ts'],
  ['hub', 'node:fs'],
  ['hub/start.ts', '#operator/kube/apply.ts'],
  ['hub/api.test.ts', '#build/common/run.ts'],
  ['hub/campaigns', './zones/session.ts'],
  ['libraries/federation/coordinator/nodes', '../store/blobs.ts'],
  ['libraries/federation/coordinator/state.test.ts', '#hub/campaigns/campaign-state.ts'],
  ['libraries/federation/codecs', '#training/runtime/local-trainer.ts'],
  ['libraries/federation/aggregation/float32-file.ts', 'node:fs/promises'],
  ['libraries/kernels/native-kernels.ts', 'node:module'],
  ['operator/main.ts', '#hub/hub.ts'],
  ['operator/federated-round', '#operator/kube/apply.ts'],
  ['operator/federated-round', './observe.ts'],
  ['operator/federated-round/decide.ts', '#crds/common/names.ts'],
  ['edge-agent/model-server', '#federation/wire/protocol.ts'],
  ['edge-agent/fetcher', '#federation/wire/token.ts'],
  ['edge-agent/trainer', '#data-readers/read.ts'],
  ['cli', '#hub/hub.ts'],
  ['cli', '#edge-agent/trainer/trainer.ts'],
  ['cli', '../examples/digits/samples.ts'],
  ['cli/libraries/simulation', '#edge-agent/trainer/trainer.ts'],
  ['cli/libraries/simulation', '#local/kube/client.ts'],
  ['cli/libraries/insights', '#crds/common/names.ts'],
  ['cli/libraries/insights', '#util/sum.ts'],
  ['crds', '#util/text/bytes.ts'],
  ['cli/libraries/dashboard/web', 'react'],
  ['cli/libraries/local', '#operator/kube/apply.ts'],
  ['crds', '#federation/codecs/configuration.ts'],
  ['crds', 'zod'],
  ['crds', '@marcbachmann/cel-js'],
  ['crds/generate.ts', 'node:fs'],
  ['charts', 'cdk8s'],
  ['charts', '#crds/common/names.ts'],
  ['e2e', '#build/common/run.ts'],
  ['bench', '#e2e/cluster/wait.ts'],
]

/** Files that turn an import above into a cycle or an indirect import. */
const INTERMEDIATE: readonly Import[] = [
  ['hub/cycle-b.ts', './cycle-a.ts'],
  ['edge-agent/imports-token.ts', '#federation/wire/token.ts'],
]

let fileCount = 0
function toCase([importer, specifier]: Import): { file: string; specifier: string } {
  return { file: importer.endsWith('.ts') ? importer : `${importer}/case-${++fileCount}.ts`, specifier }
}

const rejected = Object.entries(REJECTED).flatMap(([rule, imports]) =>
  imports.map((each) => ({ ...toCase(each), rule })),
)
const allowed = ALLOWED.map(toCase)

const sandbox = new Sandbox()
let violations: Violations

beforeAll(async () => {
  const cases = [...rejected, ...allowed, ...INTERMEDIATE.map(toCase)]
  for (const { file, specifier } of cases) {
    if (!specifier.endsWith('.ts') || specifier === './nowhere.ts') continue
    const target = specifier.startsWith('#') ? resolveAlias(specifier) : join(dirname(file), specifier)
    sandbox.write(target, 'export const exists = true\n')
  }
  for (const { file, specifier } of cases) sandbox.write(file, `import '${specifier}'\n`)
  violations = await sandbox.cruise([...new Set(cases.map(({ file }) => file.replace(/\/.*/, '')))])
}, 120_000)
afterAll(() => sandbox.remove())

describe('import rules', () => {
  it.each(rejected)('$rule rejects $specifier in $file', ({ file, rule }) => {
    expect(violations.get(file) ?? []).toContain(rule)
  })

  it.each(allowed)('allows $specifier in $file', ({ file }) => {
    expect(violations.get(file) ?? []).toEqual([])
  })

  it('tests every rule with a forbidden import', async () => {
    const file = new URL('../../.dependency-cruiser.mjs', import.meta.url).href
    const { default: configuration } = (await import(file)) as { default: { forbidden: { name: string }[] } }
    expect(configuration.forbidden.map(({ name }) => name).filter((name) => !(name in REJECTED))).toEqual([])
  })
})
