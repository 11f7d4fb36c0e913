// Tests the TypeScript types and the defaults that the zod schemas give a minimal manifest.
import { readFileSync } from 'node:fs'
import { describe, expect, expectTypeOf, it } from 'vitest'
import { parse } from 'yaml'
import { KINDS } from './kinds.ts'
import { DeviceProfileSpec } from './device-profile/device-profile.ts'
import { EdgeModelSpec } from './edge-model/edge-model.ts'
import { FederatedRoundSpec, type FederatedRoundStatus } from './federated-round/federated-round.ts'
import { toBuiltinSpec } from './federated-round/spec-access.ts'
import { minimalRound } from './testing/manifests.ts'

interface Manifest {
  kind: string
  spec: unknown
}

const readExamples = (): Manifest[] => {
  const page = readFileSync(new URL('../docs/reference/api.md', import.meta.url), 'utf8')
  const blocks = [...page.matchAll(/```yaml\n([\s\S]*?)```/g)].map(
    ([, yaml]) => parse(yaml ?? '') as Manifest,
  )
  return blocks.filter(({ kind }) => KINDS.some((known) => known.kind === kind))
}

describe('a minimal FederatedRound', () => {
  const spec = FederatedRoundSpec.parse(minimalRound().spec)

  it('gets every default', () => {
    expect(spec).toMatchObject({
      suspend: false,
      startDeadlineSeconds: 3600,
      publish: 'OnCompletion',
      completion: { deadlineSeconds: 600, maxAttempts: 3 },
      training: {
        optimizer: { type: 'SGD' },
        threads: 1,
        seed: 0,
      },
      evaluation: { holdoutFraction: 0.2, deadlineSeconds: 120 },
      aggregation: { strategy: { type: 'FedAvg' } },
      template: { tolerations: [{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }] },
    })
    expect(spec.until).toBeUndefined()
    expect(spec.activeDeadlineSeconds).toBeUndefined()
  })

  it('has the TypeScript types of the schema', () => {
    expectTypeOf(toBuiltinSpec(spec).training.optimizer.type).toEqualTypeOf<
      'SGD' | 'Adam' | 'AdamW' | 'Adagrad' | 'RMSProp' | 'Yogi'
    >()
    expectTypeOf(spec.completion.deadlineSeconds).toEqualTypeOf<number>()
    expectTypeOf(spec.activeDeadlineSeconds).toEqualTypeOf<number | undefined>()
    expectTypeOf<FederatedRoundStatus['phase']>().toEqualTypeOf<string | undefined>()
  })
})

describe('data set hostPath', () => {
  const read = (hostPath: string): boolean =>
    DeviceProfileSpec.safeParse({
      nodeSelector: {},
      datasets: [{ name: 'digits', hostPath, labelColumns: ['label'] }],
    }).success

  it.each(['/srv/x.csv', '/srv/x.csv.gz', '/srv/data/north/x.v2.csv'])('accepts %s', (hostPath) => {
    expect(read(hostPath)).toBe(true)
  })

  it.each(['/', '//x.csv', '/srv/../x.csv', '/srv/.csv', 'srv/x.csv', '/srv/x.csv/'])(
    'rejects %s, which is not a plain absolute path',
    (hostPath) => {
      expect(read(hostPath)).toBe(false)
    },
  )
})

describe('docs/reference/api.md', () => {
  const shapes = {
    FederatedRound: FederatedRoundSpec,
    EdgeModel: EdgeModelSpec,
    DeviceProfile: DeviceProfileSpec,
  }

  it('has one example manifest per kind', () => {
    expect(
      readExamples()
        .map(({ kind }) => kind)
        .sort(),
    ).toEqual(Object.keys(shapes).sort())
  })

  it.each(readExamples())('has a $kind example that parses without losing fields', ({ kind, spec }) => {
    const read = shapes[kind as keyof typeof shapes].safeParse(spec)
    const ellipsis = kind === 'EdgeModel' // The EdgeModel example has a shortened digest.
    expect(read.error?.issues.map(({ path }) => path.join('.')) ?? []).toEqual(
      ellipsis ? ['source.digest'] : [],
    )
    if (read.success) expect(read.data).toMatchObject(spec as object)
  })
})
