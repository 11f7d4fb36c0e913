import { expect, it } from 'vitest'
import { decideLineage, type EarlierRecord, type LineageInput } from './lineage.ts'

const SPEC = { declaredDigest: '', sourceDigest: 'source', data: '{}', dataDigest: 'data' }
const EARLIER: EarlierRecord = { ...SPEC, uid: 'old', trainedDigests: ['trained'] }
const trained = (digest: string) => [{ version: 2, digest, createdMs: 0 }]

type Overrides = Partial<Omit<LineageInput, 'reported'>> &
  Partial<{ reported: Partial<LineageInput['reported']> }>

function decide({ reported, ...overrides }: Overrides): string {
  const decision = decideLineage({
    ...SPEC,
    objectUid: 'new',
    uid: '',
    hasTrainedVersions: false,
    sourceProblem: undefined,
    exists: true,
    reported: { versions: [], ...reported },
    earlier: EARLIER,
    uidsOnNodes: [],
    disputedUid: undefined,
    isDeleted: (uid) => uid === 'deleted',
    ...overrides,
  })
  return Object.values(decision).join(' ')
}

const SETTLED = { uid: 'new', earlier: undefined }

it.each<[string, Overrides, RegExp]>([
  ['no earlier record', { earlier: undefined }, /^assign new$/],
  ['no record, but a restored status', { earlier: undefined, reported: { uid: 'old' } }, /^assign old$/],
  ['a matching spec', {}, /^adoptRecord$/],
  ['no plan from the operator yet', { exists: false }, /^wait$/],
  ['a source file that is still loading', { sourceDigest: undefined }, /^wait$/],
  [
    'an unreadable source file',
    { sourceDigest: undefined, sourceProblem: 'no ConfigMap' },
    /^ask .*no ConfigMap/,
  ],
  [
    'a matching declared digest and no source file',
    { sourceDigest: undefined, declaredDigest: 'd', earlier: { ...EARLIER, declaredDigest: 'd' } },
    /^adoptRecord$/,
  ],
  [
    'a different source file',
    { sourceDigest: 'other' },
    /^ask the source file differs.*adopt to old.*discard to old/,
  ],
  ['different inputs', { data: '{"columns":[]}' }, /^ask inputs or outputs differ/],
  ['a different label column', { dataDigest: 'other' }, /^ask inputs or outputs differ/],
  [
    'a 0.2.0 record without a data digest',
    { earlier: { ...EARLIER, dataDigest: undefined } },
    /^adoptRecord$/,
  ],
  [
    'a status with the UID of the earlier record',
    { reported: { uid: 'old' }, sourceDigest: undefined },
    /^adoptRecord$/,
  ],
  ['a status with the UID of the new object', { reported: { uid: 'new' } }, /^assign new$/],
  [
    'a 0.2.0 status that lists the earlier versions',
    { reported: { versions: trained('trained') } },
    /^adoptRecord$/,
  ],
  ['a 0.2.0 status that lists other versions', { reported: { versions: trained('other') } }, /^assign new$/],
  [
    'spec.recovery.adopt and a different source file',
    { sourceDigest: 'other', reported: { adopt: 'old' } },
    /^adoptRecord$/,
  ],
  [
    'spec.recovery.adopt and different inputs',
    { data: '', reported: { adopt: 'old' } },
    /^ask .*other inputs or outputs/,
  ],
  ['a mistyped spec.recovery.adopt', { reported: { adopt: 'odl' } }, /^ask .*did you mean old/],
  [
    'spec.recovery.adopt naming versions on the nodes',
    { ...SETTLED, uidsOnNodes: ['old'], reported: { adopt: 'old' } },
    /^adoptFromNodes old$/,
  ],
  [
    'a leftover spec.recovery.adopt on a model with trained versions',
    { ...SETTLED, hasTrainedVersions: true, reported: { adopt: 'old' } },
    /^settled$/,
  ],
  [
    'a spec.recovery.adopt that was already applied',
    { ...SETTLED, uid: 'old', reported: { adopt: 'old' } },
    /^settled$/,
  ],
  [
    'a spec.recovery.adopt that names a deleted model',
    { ...SETTLED, reported: { adopt: 'deleted' } },
    /^settled$/,
  ],
  ['discard', { reported: { discard: 'old' } }, /^discard old$/],
  ['a leftover spec.recovery.discard', { reported: { discard: 'older' } }, /^adoptRecord$/],
  ['trained versions on the nodes', { ...SETTLED, disputedUid: 'old' }, /^ask nodes serve trained versions/],
])('decides the lineage (%s)', (_name, overrides, expected) => {
  expect(decide(overrides)).toMatch(expected)
})
