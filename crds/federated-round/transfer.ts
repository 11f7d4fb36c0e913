// spec.transfer of a FederatedRound: encoding of updates and parameters. The codecs are in federation/codecs.
import * as z from 'zod'
import { BIASED, CODECS, Download } from '#federation/codecs/configuration.ts'
import { describeTypes, memberRules, memberSchemas, typeEnum } from '../common/unions.ts'
import { celList, rule, validations } from '../common/rules.ts'

const Codec = z
  .object({
    type: typeEnum(CODECS).default('Float32').describe(describeTypes(CODECS)),
    ...memberSchemas(CODECS),
  })
  .meta(validations(...memberRules(CODECS)))
  .prefault({})
  .describe('Encoding of updates.')

const Upload = z
  .object({
    codec: Codec,
    errorFeedback: z
      .boolean()
      .default(false)
      .describe(
        `If true, the node keeps the encoding error and adds it to its next update. Required by ${BIASED.join(' and ')}.`,
      ),
  })
  .meta(
    validations(
      rule(
        `!has(self.codec) || !(self.codec.type in ${celList(BIASED)}) || self.errorFeedback`,
        `${BIASED.join(' and ')} drop most values and require errorFeedback: true`,
        { fieldPath: '.errorFeedback', value: 'self.codec.type' },
      ),
      rule(
        "!has(self.codec) || self.codec.type != 'Float32' || !self.errorFeedback",
        'Float32 is exact: there is no error to feed back',
        { fieldPath: '.errorFeedback' },
      ),
    ),
  )
  .prefault({})
  .describe('How nodes send their updates to the hub.')

export const Transfer = z
  .object({
    upload: Upload,
    download: z.object(Download.shape).prefault({}).describe('How nodes get parameters from the hub.'),
    linkFraction: z
      .number()
      .gt(0)
      .max(1)
      .meta(validations(rule('self >= 0.001', 'must be from 0.001 to 1')))
      .optional()
      .describe(
        "Share of a node's bandwidth that the campaign may use. The node's DeviceProfile declares that bandwidth. All of a node's uploads together get this share of the upload rate. Each download gets this share of the download rate. The limit is never below 1 KiB/s. An edge controller gets the limit of the node that it runs on. On a node that does not train, it gets the lowest limit among the zone's nodes. Unlimited if unset.",
      ),
  })
  .prefault({})
  .describe('Transfer of updates and parameters. Immutable.')
