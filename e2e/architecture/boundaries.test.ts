// Every import boundary, shown by an import that must be refused; without this a typing error in a path pattern would
// switch a rule off in silence. What the architecture allows is shown to pass.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Sandbox, type Violations } from './sandbox.ts'

interface Import {
  readonly file: string
  readonly imports: string
  readonly rule?: string
}

const FOLDERS = [
  'crds',
  'operator',
  'federation',
  'kernels',
  'training',
  'edge-agent',
  'local',
  'simulation',
  'cli',
  'charts',
  'e2e',
]

/** What the imports below lead to. */
const TARGETS = [
  'crds/common/names.ts',
  'crds/generate.ts',
  'operator/main.ts',
  'operator/kube/apply.ts',
  'hub/hub.ts',
  'operator/federated-round/observe.ts',
  'operator/edge-model/observe.ts',
  'operator/device-profile/observe.ts',
  'operator/hub/hub.test.ts',
  'federation/wire/protocol.ts',
  'federation/aggregation/contract.ts',
  'lib/clock.ts',
  'hub/campaigns/zones/session.ts',
  'hub/campaigns/campaign-state.ts',
  'federation/codecs/configuration.ts',
  'training/runtime/local-trainer.ts',
  'edge-agent/main.ts',
  'edge-agent/train/trainer.ts',
  'local/kube/client.ts',
  'simulation/fleet/fleet.ts',
  'cli/model/inspect.ts',
  'examples/digits/samples.ts',
  'charts/rbac.ts',
  'build/common/run.ts',
]

const REFUSED: readonly Required<Import>[] = [
  { file: 'federation/wire/a.ts', imports: '#operator/kube/apply.ts', rule: 'federation-knows-neither-side' },
  {
    file: 'federation/wire/b.ts',
    imports: '../../operator/kube/apply.ts',
    rule: 'federation-knows-neither-side',
  },
  {
    file: 'federation/tensors/a.ts',
    imports: '#edge-agent/train/trainer.ts',
    rule: 'federation-knows-neither-side',
  },
  {
    file: 'federation/tensors/b.ts',
    imports: '#crds/common/names.ts',
    rule: 'federation-knows-neither-side',
  },
  { file: 'federation/coordinator/a.ts', imports: './hub/report.ts', rule: 'coordinator-one-way' },
  { file: 'federation/coordinator/store/a.ts', imports: '../zones/session.ts', rule: 'coordinator-one-way' },
  { file: 'federation/coordinator/zones/a.ts', imports: '../hub/report.ts', rule: 'coordinator-one-way' },
  { file: 'federation/coordinator/placement.ts', imports: './clock.ts', rule: 'placement-knows-nothing' },
  {
    file: 'training/model/a.ts',
    imports: '#federation/wire/protocol.ts',
    rule: 'training-knows-no-federation',
  },
  { file: 'kernels/a.ts', imports: '#training/runtime/local-trainer.ts', rule: 'kernels-stand-alone' },
  {
    file: 'federation/wire/c.ts',
    imports: '@kubernetes/client-node',
    rule: 'kubernetes-client-in-one-place',
  },
  { file: 'operator/hub/a.ts', imports: '@kubernetes/client-node', rule: 'kubernetes-client-in-one-place' },
  {
    file: 'edge-agent/train/a.ts',
    imports: '@kubernetes/client-node',
    rule: 'kubernetes-client-in-one-place',
  },
  { file: 'crds/a.ts', imports: '@kubernetes/client-node', rule: 'kubernetes-client-in-one-place' },
  { file: 'operator/hub/b.ts', imports: '#edge-agent/train/trainer.ts', rule: 'operator-not-edge-agent' },
  { file: 'edge-agent/train/b.ts', imports: '#hub/hub.ts', rule: 'edge-agent-not-operator' },
  { file: 'edge-agent/train/c.ts', imports: '../../hub/hub.ts', rule: 'edge-agent-not-operator' },
  { file: 'edge-agent/train/d.ts', imports: '#crds/common/names.ts', rule: 'edge-agent-not-operator' },
  { file: 'crds/b.ts', imports: '#hub/hub.ts', rule: 'crds-stand-alone' },
  { file: 'crds/c.ts', imports: '#federation/wire/protocol.ts', rule: 'crds-stand-alone' },
  { file: 'crds/d.ts', imports: 'pino', rule: 'crds-stand-alone' },
  { file: 'crds/g.ts', imports: '#training/runtime/local-trainer.ts', rule: 'crds-stand-alone' },
  { file: 'crds/e.ts', imports: 'node:fs', rule: 'crds-touch-no-machine' },
  { file: 'training/c.ts', imports: 'onnxruntime-node', rule: 'onnx-runtime-through-one-door' },
  { file: 'operator/hub/c.ts', imports: 'cdk8s', rule: 'cdk8s-in-charts' },
  { file: 'crds/f.ts', imports: 'constructs', rule: 'cdk8s-in-charts' },
  { file: 'operator/hub/d.ts', imports: '#charts/rbac.ts', rule: 'nothing-imports-charts' },
  { file: 'operator/hub/e.ts', imports: '#build/common/run.ts', rule: 'nothing-imports-e2e' },
  { file: 'charts/a.ts', imports: '#build/common/run.ts', rule: 'nothing-imports-e2e' },
  { file: 'operator/hub/f.ts', imports: '#operator/main.ts', rule: 'nothing-imports-main' },
  { file: 'edge-agent/train/e.ts', imports: '../main.ts', rule: 'nothing-imports-main' },
  { file: 'e2e/cluster/a.ts', imports: '#operator/main.ts', rule: 'nothing-imports-main' },
  { file: 'operator/hub/g.ts', imports: './server.test.ts', rule: 'no-test-in-product' },
  {
    file: 'federation/coordinator/campaign/decide.ts',
    imports: 'node:fs',
    rule: 'pure-files-touch-no-machine',
  },
  { file: 'operator/edge-model/decide.ts', imports: 'crypto', rule: 'pure-files-touch-no-machine' },
  {
    file: 'federation/aggregation/strategies/median.ts',
    imports: 'node:fs/promises',
    rule: 'pure-files-touch-no-machine',
  },
  {
    file: 'operator/federated-round/a.ts',
    imports: '../edge-model/observe.ts',
    rule: 'federated-round-stands-alone',
  },
  {
    file: 'operator/federated-round/b.ts',
    imports: '#operator/device-profile/observe.ts',
    rule: 'federated-round-stands-alone',
  },
  {
    file: 'operator/edge-model/a.ts',
    imports: '../federated-round/observe.ts',
    rule: 'edge-model-stands-alone',
  },
  {
    file: 'operator/device-profile/a.ts',
    imports: '../edge-model/observe.ts',
    rule: 'device-profile-stands-alone',
  },
  { file: 'operator/hub/o.ts', imports: '#local/kube/client.ts', rule: 'product-knows-no-local-run' },
  { file: 'local/kube/a.ts', imports: '#edge-agent/train/trainer.ts', rule: 'local-not-edge-agent' },
  { file: 'local/kube/b.ts', imports: '#build/common/run.ts', rule: 'nothing-imports-e2e' },
  { file: 'local/kube/c.ts', imports: '#simulation/fleet/fleet.ts', rule: 'local-not-simulation' },
  { file: 'simulation/a.ts', imports: '#cli/model/inspect.ts', rule: 'tool-is-imported-by-none' },
  { file: 'operator/hub/p.ts', imports: '#cli/model/inspect.ts', rule: 'product-knows-no-local-run' },
  { file: 'cli/a.ts', imports: '#build/common/run.ts', rule: 'tool-brings-examples-only' },
  { file: 'cli/b.ts', imports: '#charts/rbac.ts', rule: 'nothing-imports-charts' },
  { file: 'operator/hub/h.ts', imports: './cycle.ts', rule: 'no-cycles' },
  { file: 'operator/hub/i.ts', imports: './nowhere.ts', rule: 'no-unresolved' },
  { file: 'operator/hub/j.ts', imports: 'esbuild', rule: 'no-development-package-in-product' },
  { file: 'operator/hub/k.ts', imports: 'undici', rule: 'no-undeclared-package' },
]

const ALLOWED: readonly Import[] = [
  { file: 'operator/kube/l.ts', imports: '@kubernetes/client-node' },
  { file: 'training/onnx/onnx-runtime.ts', imports: 'onnxruntime-node' },
  { file: 'operator/hub/l.ts', imports: '#federation/wire/protocol.ts' },
  { file: 'federation/coordinator/hub/l.ts', imports: '../zones/session.ts' },
  { file: 'federation/coordinator/zones/l.ts', imports: '../clock.ts' },
  { file: 'federation/tensors/l.ts', imports: '#training/runtime/local-trainer.ts' },
  { file: 'operator/hub/m.ts', imports: '#crds/common/names.ts' },
  { file: 'operator/hub/n.ts', imports: 'node:fs' },
  { file: 'crds/l.ts', imports: '#federation/codecs/configuration.ts' },
  { file: 'operator/federated-round/l.ts', imports: '#operator/kube/apply.ts' },
  { file: 'operator/federated-round/m.ts', imports: './observe.ts' },
  { file: 'operator/federated-round/decide.ts', imports: '#crds/common/names.ts' },
  { file: 'federation/aggregation/float32-file.ts', imports: 'node:fs/promises' },
  { file: 'kernels/native-kernels.ts', imports: 'node:module' },
  { file: 'cli/l.ts', imports: '#hub/hub.ts' },
  { file: 'cli/m.ts', imports: '#edge-agent/train/trainer.ts' },
  { file: 'cli/n.ts', imports: '../examples/digits/samples.ts' },
  { file: 'simulation/l.ts', imports: '#edge-agent/train/trainer.ts' },
  { file: 'simulation/m.ts', imports: '#local/kube/client.ts' },
  { file: 'edge-agent/train/l.ts', imports: '#federation/wire/protocol.ts' },
  { file: 'local/kube/l.ts', imports: '#operator/kube/apply.ts' },
  { file: 'crds/l.ts', imports: 'zod' },
  { file: 'crds/m.ts', imports: '@marcbachmann/cel-js' },
  { file: 'crds/generate.ts', imports: 'node:fs' },
  { file: 'charts/l.ts', imports: 'cdk8s' },
  { file: 'charts/m.ts', imports: '#crds/common/names.ts' },
  { file: 'e2e/cluster/l.ts', imports: '@kubernetes/client-node' },
  { file: 'operator/hub/l.test.ts', imports: '#build/common/run.ts' },
]

const sandbox = new Sandbox()
let verdicts: Violations

beforeAll(async () => {
  for (const target of TARGETS) sandbox.write(target, 'export const here = true\n')
  sandbox.write('operator/hub/cycle.ts', "import './h.ts'\n")
  for (const { file, imports } of [...REFUSED, ...ALLOWED]) sandbox.write(file, `import '${imports}'\n`)
  verdicts = await sandbox.cruise(FOLDERS)
}, 120_000)
afterAll(() => sandbox.remove())

describe('an import that is refused', () => {
  it.each(REFUSED)('$file importing $imports: $rule', ({ file, rule }) => {
    expect(verdicts.get(file) ?? []).toContain(rule)
  })
})

it('has a refused import for every rule', async () => {
  const file = new URL('../../.dependency-cruiser.mjs', import.meta.url).href
  const { default: configuration } = (await import(file)) as { default: { forbidden: { name: string }[] } }
  const shown = new Set(REFUSED.map(({ rule }) => rule))
  expect(configuration.forbidden.map(({ name }) => name).filter((name) => !shown.has(name))).toEqual([])
})

describe('an import that is allowed', () => {
  it.each(ALLOWED)('$file importing $imports', ({ file }) => {
    expect(verdicts.get(file) ?? []).toEqual([])
  })
})
