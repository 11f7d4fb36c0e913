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
        'Makes the hub read the source again, such as after its tag has moved or its content has changed. Set a number that you have not used before. The hub itself notices changed content only in a ConfigMap, and reports it in the condition SourceCurrent.',
      ),
    force: z
      .boolean()
      .optional()
      .describe(
        'If true, the file becomes a new version even if it has been a version before. To import the same file once more, change `source.revision`.',
      ),
    scaling: z
      .enum(['Current', 'None'])
      .optional()
      .describe(
        'Which values the file expects, if `inputs` or `outputs` have scales that a campaign learns and the file has none. Current: values that are scaled as for the current version. None: raw values. If unset, such a file waits for the first campaign, or is rejected once the model has been trained.',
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
    "The model's file. It can be a single ONNX file, a TensorFlow Lite file (float32 or quantized) or, for a container trainer, a safetensors file. An ONNX file must contain its float32 parameters and use only standard operators. The hub detects the format from the content. Changing the source creates the next version. If unset, the model has no version until you push a file.",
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
    id: SourceId.describe('Hash of spec.source as it was when this status was computed.'),
    digest: z.string().max(71).optional().describe('Digest of the file that the source resolved to.'),
    version: z.int().min(1).optional().describe('The version that has this file.'),
  })
  .describe('What spec.source resolved to. The condition SourceImported has the details.')

export const OriginStatus = z
  .object({
    type: z.string().max(32).describe('Source (a URI), Push (an upload) or Promotion (another EdgeModel).'),
    uri: z
      .string()
      .max(2048)
      .optional()
      .describe('The storageUri of the file, with any tag or branch resolved and any URL query removed.'),
    digest: z.string().max(71).describe('sha256 of the file as it was supplied.'),
  })
  .describe(
    'Where an imported version comes from. Absent if a campaign trained the version, or if Tributary 0.2.0 or older stored it.',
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
  .describe('The first import and the latest ones. A hub that loses its volume does not repeat these.')
