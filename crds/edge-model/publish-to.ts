// spec.publishTo of an EdgeModel: export destinations. Credentials come only from the installation.
import * as z from 'zod'
import { patternString } from '../common/rules.ts'

const HOST = '[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?'
const REPOSITORY = '(/[a-z0-9]+([._-]+[a-z0-9]+)*)*'
const BUCKET = '[a-z0-9][-a-z0-9.]*[a-z0-9]'
/** No segment can be `.` or `..`. */
const PREFIX = '(/[a-zA-Z0-9_][-._a-zA-Z0-9]*)*'

export const PublishTo = z
  .array(
    z.object({
      storageUri: patternString(
        new RegExp(`^(oci://${HOST}${REPOSITORY}|s3://${BUCKET}${PREFIX})$`),
        200,
        'oci://HOST/PATH or s3://BUCKET/PATH, without a tag or trailing slash',
      ).describe(
        "A registry (oci://HOST/PATH) or bucket (s3://BUCKET/PATH). The hub appends the EdgeModel's namespace, name and version.",
      ),
    }),
  )
  .min(1)
  .max(4)
  .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['storageUri'] })
  .describe(
    'Registries or buckets to which the hub exports each version and its signature, once the version is rolled out. The hub also writes a signed pointer there, which names the current version.',
  )
