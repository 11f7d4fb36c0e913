import { expect, it } from 'vitest'
import { decideLineage, type EarlierRecord, type LineageInput } from './lineage.ts'

const SPEC = { declaredDigest: '', sourceDigest: 'source', data: '{}', dataDigest: 'data' }
const EARLIER: EarlierRecord = { ...SPEC, uid: 'old', trainedDigests: ['trained'] }
const trained = (digest: string) => [{ version: 2, digest, createdMs: 0 }]

type Changes = Partial<Omit<LineageInput, 'reported'>> &
  Partial<{ reported: Partial<LineageInput['reported']> }>

function decide({ reported, ...changes }: Changes): string {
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
    ...changes,
  })
  return Object.values(decision).join(' ')
}

const SETTLED = { uid: 'new', earlier: undefined }

it.each<[string, Changes, RegExp]>([
  ['no earlier record', { earlier: undefined }, /^assign new$/],
  ['no record, but a restored status', { earlier: undefined, reported: { uid: 'old' } }, /^assign old$/],
  ['an equal spec', {}, /^adoptRecord$/],
  ['no plan from the operator yet', { exists: false }, /^wait$/],
  ['a source that is still being read', { sourceDigest: undefined }, /^wait$/],
  [
    'a source that cannot be read',
    { sourceDigest: undefined, sourceProblem: 'no ConfigMap' },
    /^ask .*no ConfigMap/,
  ],
  [
    'an equal declared digest, without the file',
    { sourceDigest: undefined, declaredDigest: 'd', earlier: { ...EARLIER, declaredDigest: 'd' } },
    /^adoptRecord$/,
  ],
  ['another source', { sourceDigest: 'other' }, /^ask the source file differs.*adopt to old.*discard to old/],
  ['other inputs', { data: '{"columns":[]}' }, /^ask inputs or outputs differ/],
  ['another label column', { dataDigest: 'other' }, /^ask inputs or outputs differ/],
  [
    'a record of 0.2.0, which has no digest of them',
    { earlier: { ...EARLIER, dataDigest: undefined } },
    /^adoptRecord$/,
  ],
  ['a status that names the record', { reported: { uid: 'old' }, sourceDigest: undefined }, /^adoptRecord$/],
  ['a status of its own', { reported: { uid: 'new' } }, /^assign new$/],
  ['a status of 0.2.0 with its versions', { reported: { versions: trained('trained') } }, /^adoptRecord$/],
  ['a status of 0.2.0 with other versions', { reported: { versions: trained('other') } }, /^assign new$/],
  ['adopt, with another source', { sourceDigest: 'other', reported: { adopt: 'old' } }, /^adoptRecord$/],
  ['adopt, with other inputs', { data: '', reported: { adopt: 'old' } }, /^ask .*other inputs or outputs/],
  ['adopt, mistyped', { reported: { adopt: 'odl' } }, /^ask .*did you mean old/],
  [
    'adopt, from the nodes',
    { ...SETTLED, uidsOnNodes: ['old'], reported: { adopt: 'old' } },
    /^adoptFromNodes old$/,
  ],
  [
    'adopt, left in Git beside trained versions',
    { ...SETTLED, hasTrainedVersions: true, reported: { adopt: 'old' } },
    /^settled$/,
  ],
  ['adopt, left in Git', { ...SETTLED, uid: 'old', reported: { adopt: 'old' } }, /^settled$/],
  ['adopt, left in Git after a deletion', { ...SETTLED, reported: { adopt: 'deleted' } }, /^settled$/],
  ['discard', { reported: { discard: 'old' } }, /^discard old$/],
  ['discard, left in Git', { reported: { discard: 'older' } }, /^adoptRecord$/],
  ['trained versions on the nodes', { ...SETTLED, disputedUid: 'old' }, /^ask nodes serve trained versions/],
])('decides on %s', (_name, changes, expected) => {
  expect(decide(changes)).toMatch(expected)
})
