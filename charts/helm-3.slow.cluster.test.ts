// The other tests use Helm 4, but the chart also supports Helm 3.
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { ensureCondaPackages } from '#build/common/conda.ts'
import { run } from '#build/common/run.ts'
import { ADDRESS, CHART, helm } from './testing/helm.ts'

const parse = (text: string): unknown[] => parseAllDocuments(text).map((each) => each.toJS() as unknown)

it.for([
  ['the defaults', []],
  ['small nodes and surging agents', [`--values=${CHART}/values-1gb.yaml`, '--set=agent.surge=true']],
] as const)('renders the same objects with Helm 3 for %s', async ([, flags], { skip }) => {
  const folder = await ensureCondaPackages(['kubernetes-helm==3.19.0'])
  if (folder === undefined) return skip('Helm 3 comes from conda-forge, and this machine has no conda client')
  const args = [
    'template',
    'tributary',
    CHART,
    '--kube-version=1.34.0',
    `--set=hub.address=${ADDRESS}`,
    ...flags,
  ]
  expect(parse(await run(join(folder, 'helm'), args))).toEqual(parse(await helm(args)))
})
