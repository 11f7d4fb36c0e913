// The forms of spec.source.storageUri. The patterns must mean the same in JavaScript and in RE2, which CEL uses.
import { patternString } from '../common/rules.ts'

const NAME = '[a-z0-9]([-a-z0-9.]*[a-z0-9])?'
const REPOSITORY = '(/[a-z0-9]+([._-]+[a-z0-9]+)*)+'
const TAG = ':[a-zA-Z0-9_][-._a-zA-Z0-9]*'
const DIGEST = '@sha256:[0-9a-f]{64}'
const HUB_NAME = '[a-zA-Z0-9_][-._a-zA-Z0-9]*'

const FORMS = {
  'configmap://NAME/KEY': `configmap://${NAME}/[-._a-zA-Z0-9]+`,
  'https://HOST/PATH': String.raw`https://[^\s/?#@]+/[^\s]*`,
  'oci://HOST/REPOSITORY:TAG (or @DIGEST)': `oci://${NAME}(:[0-9]{1,5})?${REPOSITORY}(${TAG}|(${TAG})?${DIGEST})`,
  's3://BUCKET/KEY': `s3://${NAME}/.*[^/]`,
  'hf://OWNER/REPO[:REVISION]/PATH': String.raw`hf://${HUB_NAME}/${HUB_NAME}(:[^\s/:]+)?/.*[^/]`,
  'edgemodel://[NAMESPACE/]NAME:VERSION': 'edgemodel://([-a-z0-9]+/)?[-a-z0-9.]+:[1-9][0-9]{0,8}',
}

export const StorageUri = patternString(
  new RegExp(`^(${Object.values(FORMS).join('|')})$`),
  2048,
  Object.keys(FORMS).join(' or '),
).describe(
  'Location of the file: configmap://NAME/KEY (same namespace, below 1 MiB), https://HOST/PATH, oci://HOST/REPOSITORY:TAG or @DIGEST, s3://BUCKET/KEY, hf://OWNER/REPO[:REVISION]/PATH, or edgemodel://[NAMESPACE/]NAME:VERSION for a version of another EdgeModel. In a Hugging Face revision, write a slash as %2F. Do not URL-encode an S3 key. docs/kinds/edgemodel.md#source describes credentials.',
)
