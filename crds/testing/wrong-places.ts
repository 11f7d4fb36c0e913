// Wrong manifests of models whose versions are copied to other servers.
import { minimalModel, type WrongManifest } from './manifests.ts'

const WRONG = [
  { what: 'without a scheme', storageUri: 'registry.example/models' },
  { what: 'with a tag', storageUri: 'oci://registry.example/models:v1' },
  { what: 'with a password', storageUri: 'oci://hub:secret@registry.example/models' },
  { what: 'with a slash at the end', storageUri: 's3://models/' },
  { what: 'that leaves its bucket', storageUri: 's3://models/../others' },
  { what: 'of another kind', storageUri: 'https://registry.example/models' },
]

export const places: WrongManifest[] = [
  ...WRONG.map(({ what, storageUri }) => ({
    name: `a place ${what}`,
    manifest: minimalModel({ publishTo: [{ storageUri }] }),
    says: ['spec.publishTo[0].storageUri', `"${storageUri}"`, 'must be oci://HOST/PATH or s3://BUCKET/PATH'],
  })),
  {
    name: 'the same place twice',
    manifest: minimalModel({ publishTo: [{ storageUri: 's3://models' }, { storageUri: 's3://models' }] }),
    says: ['spec.publishTo[1]', 'Duplicate value: {"storageUri":"s3://models"}'],
  },
  {
    name: 'no place',
    manifest: minimalModel({ publishTo: [] }),
    says: ['spec.publishTo', 'should have at least 1 items'],
  },
]
