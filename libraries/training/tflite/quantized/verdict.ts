/* Whether devices get a version's quantized form, and why. The ONNX file, the signed manifest and the status show it. */
import * as z from 'zod'

export const MAX_NOTE_LENGTH = 512

export const QuantizationVerdict = z.object({
  state: z
    .enum(['Imported', 'Passed', 'Failed', 'Unevaluated'])
    .describe(
      'Imported: you supplied the quantized file. Passed or Failed: nodes evaluated the file, and it met or missed the limit. Unevaluated: no node evaluated it.',
    ),
  offered: z
    .boolean()
    .describe(
      "Whether devices get this quantized file. If false, they get an earlier version's file, or none.",
    ),
  fallbackVersion: z.int().min(1).optional().describe('The version whose file devices get instead.'),
  metric: z.string().max(64).optional().describe('The metric that was compared.'),
  float32: z.number().optional().describe("The metric's value for the float32 model."),
  quantized: z.number().optional().describe("The quantized file's metric, on the same samples."),
  limit: z.number().optional().describe('The worst value with which the quantized file passes.'),
  nodes: z.int().min(0).optional().describe('Number of nodes that evaluated the quantized file.'),
  samples: z.int().min(0).optional().describe('Number of held-out samples used, at most 1,024 per node.'),
  note: z
    .string()
    .max(MAX_NOTE_LENGTH)
    .optional()
    .describe(
      'Says why nodes did not evaluate or calibrate the quantized file, or that the file clips values.',
    ),
})
export type QuantizationVerdict = z.infer<typeof QuantizationVerdict>

const Metrics = z.record(z.string().max(64), z.number())
const Ranges = z.array(
  z
    .number()
    .min(0)
    .max(2 ** 25),
)

/** What the nodes found out about one set of weights. */
export const FormResults = z.object({
  /** The activation ranges of the form. See requantize.ts. */
  ranges: Ranges.optional(),
  /** The ranges that nodes measured with these weights. The next round's form has them. */
  nextRanges: Ranges.optional(),
  /** `digest` is that of the form that the nodes built. */
  evaluation: z
    .object({
      digest: z.string(),
      nodes: z.int().min(0),
      samples: z.int().min(0),
      float32: Metrics,
      quantized: Metrics,
    })
    .optional(),
  note: QuantizationVerdict.shape.note,
})
export type FormResults = z.infer<typeof FormResults>

/** Returns a sentence about the form of `subject`, such as "version 3". */
export function describeVerdict(verdict: QuantizationVerdict, subject: string): string {
  const { state, offered, fallbackVersion, note } = verdict
  const form = `the quantized form of ${subject}`
  if (state === 'Imported') return `${form} is the imported file`
  const finding = state === 'Unevaluated' ? 'it was not evaluated' : describeMetric(verdict)
  const instead =
    fallbackVersion && `the version carries the older .tflite file of version ${fallbackVersion} instead`
  return `${form} is ${offered ? 'offered' : 'withheld'}: ${[finding, note, instead].filter(Boolean).join('; ')}`
}

/** The same sentence as a line of a command's output. */
export function formatVerdictLine(verdict: QuantizationVerdict, subject: string): string {
  return `${verdict.offered ? 'note' : 'warning'}: ${describeVerdict(verdict, subject)}`
}

function describeMetric({ metric, quantized, float32, limit, samples, nodes }: QuantizationVerdict): string {
  const [own, other, worst] = [quantized, float32, limit].map((value) => Number(value?.toPrecision(4)))
  return `its ${metric} is ${own}, against ${other} in float32 (limit: ${worst}, samples: ${samples}, nodes: ${nodes})`
}
