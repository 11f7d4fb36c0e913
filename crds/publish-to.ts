// Where the versions of a model are copied to once they are rolled out. Hosts and buckets are named here, credentials never: the
// installation has them.
import { z } from 'zod'
import { matching } from './rules.ts'

const HOST = '[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?'
const REPOSITORY = '(/[a-z0-9]+([._-]+[a-z0-9]+)*)*'
const BUCKET = '[a-z0-9][-a-z0-9.]*[a-z0-9]'
/** No part of it is `.` or `..`. */
const PREFIX = '(/[a-zA-Z0-9_][-._a-zA-Z0-9]*)*'

export const PublishTo = z
  .array(
    z.object({
      storageUri: matching(
        new RegExp(`^(oci://${HOST}${REPOSITORY}|s3://${BUCKET}${PREFIX})$`),
        200,
        'oci://HOST/PATH or s3://BUCKET/PATH, without a tag and without a slash at the end',
      ).describe(
        'A registry, oci://HOST/PATH, or a bucket, s3://BUCKET/PATH. The hub adds namespace and name of the EdgeModel, and the version.',
      ),
    }),
  )
  .min(1)
  .max(4)
  .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['storageUri'] })
  .describe('Where each version is copied to, with its signature, once it is rolled out. Absent: nowhere.')
