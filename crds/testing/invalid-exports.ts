// EdgeModels with an invalid spec.publishTo.
import { minimalModel, type InvalidManifest } from './manifests.ts'

const WRONG = [
  { what: 'without a scheme', storageUri: 'registry.example/models' },
  { what: 'with a tag', storageUri: 'oci://registry.example/models:v1' },
  { what: 'with a password', storageUri: 'oci://hub:secret@registry.example/models' },
  { what: 'with a trailing slash', storageUri: 's3://models/' },
  { what: 'that escapes its bucket', storageUri: 's3://models/../others' },
  { what: 'with an unsupported scheme', storageUri: 'https://registry.example/models' },
]

export const exportDestinations: InvalidManifest[] = [
  ...WRONG.map(({ what, storageUri }) => ({
    name: `an export destination ${what}`,
    manifest: minimalModel({ publishTo: [{ storageUri }] }),
    says: ['spec.publishTo[0].storageUri', `"${storageUri}"`, 'must be oci://HOST/PATH or s3://BUCKET/PATH'],
  })),
  {
    name: 'a duplicate export destination',
    manifest: minimalModel({ publishTo: [{ storageUri: 's3://models' }, { storageUri: 's3://models' }] }),
    says: ['spec.publishTo[1]', 'Duplicate value: {"storageUri":"s3://models"}'],
  },
  {
    name: 'an empty publishTo',
    manifest: minimalModel({ publishTo: [] }),
    says: ['spec.publishTo', 'should have at least 1 items'],
  },
]
