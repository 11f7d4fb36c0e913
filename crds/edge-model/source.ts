// Where an EdgeModel's imported versions come from: spec.source, spec.promotion, and their status.
import * as z from 'zod'
import { patternString, rule, validations } from '../common/rules.ts'
import { StorageUri } from './storage-uri.ts'

export const Source = z
  .object({
    storageUri: StorageUri,
    digest: patternString(/^sha256:[0-9a-f]{64}$/, 71, 'sha256: followed by 64 lower-case hexadecimal digits')
      .optional()
      .describe('Expected digest of the file, sha256:HEX. Required for https.'),
    revision: z
      .int()
      .min(0)
      .max(2147483647)
      .optional()
      .describe(
        'Set a number that you have not used before to read the source again, after its tag has moved or its content has changed. The condition SourceCurrent reports changed content only for a ConfigMap.',
      ),
    force: z
      .boolean()
      .optional()
      .describe(
        'Makes a version even if the file is already in the lineage. It does so once; change revision to repeat it.',
      ),
  })
  .meta(
    validations(
      rule(
        "has(self.digest) || !self.storageUri.startsWith('https://')",
        'an https storageUri requires a digest, sha256:HEX of the file',
        { fieldPath: '.digest', value: 'self.storageUri' },
      ),
    ),
  )
  .describe(
    'A single ONNX file with embedded float32 parameters and standard operators only, a TensorFlow Lite file (float32 or quantized), or a safetensors file for a container trainer. The format is detected from the content. Changing the source creates the next version. If unset, the model has no version until you push a file.',
  )

export const Promotion = z
  .object({
    allowedNamespaces: z
      .array(patternString(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/, 63, 'the name of a namespace'))
      .max(100)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe('Namespaces whose EdgeModels may copy any version of this model.'),
  })
  .describe(
    'Who may name a version of this model as an edgemodel:// source. If unset, only EdgeModels in the same namespace.',
  )

const SourceId = z.string().max(32)

export const SourceStatus = z
  .object({
    id: SourceId.describe('Hash of the spec.source that this status describes.'),
    digest: z.string().max(71).optional().describe('Digest of the file that the source resolved to.'),
    version: z.int().min(1).optional().describe('The version that has this file.'),
  })
  .describe('What spec.source resolved to. The condition SourceImported has the details.')

export const OriginStatus = z
  .object({
    type: z.string().max(32).describe('Source, Push or Promotion.'),
    uri: z
      .string()
      .max(2048)
      .optional()
      .describe('The storageUri, with its tag or branch resolved, and without its query.'),
    digest: z.string().max(71).describe('sha256 of the file as it was supplied.'),
  })
  .describe(
    'Where an imported version comes from. Absent for a trained version, and for one that Tributary 0.2.0 or older stored.',
  )

export const ImportsStatus = z
  .array(
    z.object({
      sourceId: SourceId.optional().describe('Hash of the spec.source. Absent for a push.'),
      digest: z.string().max(71).optional().describe('sha256 of the file. Absent if it was not read.'),
      version: z.int().min(1).optional().describe('The version that has the file.'),
      duplicate: z.boolean().optional().describe('True if an existing version already had the file.'),
    }),
  )
  .max(50)
  .describe('The first and the latest imports. They keep a hub that lost its volume from importing again.')
