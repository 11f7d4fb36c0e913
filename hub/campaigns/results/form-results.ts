// Combines the nodes' evaluations of a round's quantized form, and chooses the next round's activation ranges.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import { ActivationPool } from '#federation/metrics/statistics/activations.ts'
import { increment } from '#federation/metrics/statistics/statistic.ts'
import { EvaluationAggregator } from '#federation/metrics/summarize.ts'
import type { FormEvaluation } from '#federation/wire/generated/tributary.ts'
import { truncate } from '#util/text/shorten.ts'
import type { FormResults } from '#training/tflite/quantized/verdict.ts'

const MAX_FORMS = 8
const MAX_NOTE_LENGTH = 400

/** Returns why the nodes of such a campaign never evaluate a quantized form. */
export function explainNoFormEvaluation(plan: Campaign['plan']): string | undefined {
  if (isPrivate(plan)) return 'nodes neither evaluate nor calibrate a quantized form under privacy'
  return getPlanType(plan).withoutQuantizedForm
}

interface Form {
  nodes: number
  samples: number
  readonly float32: EvaluationAggregator
  readonly quantized: EvaluationAggregator
}

export class FormAggregator {
  readonly #settings: EvaluationSettings | undefined
  /** By digest. Nodes normally build the same form. The most frequent counts, so a faulty node cannot displace it. */
  readonly #forms = new Map<string, Form>()
  readonly #activations = new ActivationPool()
  readonly #gaps = new Map<string, number>()
  #built = 0
  #failure: string | undefined

  constructor(settings: EvaluationSettings | undefined) {
    this.#settings = settings
  }

  /** Add nodes in order of name. */
  add(participant: string, reported: FormEvaluation | undefined): void {
    const { digest = '', float32, quantized, activations } = reported ?? {}
    const gap = this.#describeGap(reported)
    if (gap !== undefined) increment(this.#gaps, gap)
    if (activations) this.#activations.add(activations)
    if (!float32 || !quantized?.samples) return
    this.#built += 1
    const form = this.#findForm(digest)
    if (!form) return
    form.nodes += 1
    form.samples += quantized.samples
    form.float32.add({ ...float32, participant })
    form.quantized.add({ ...quantized, participant })
  }

  /** @param ranges those that the nodes were given */
  summarize(ranges: number[] | undefined): FormResults {
    const [[digest, form] = []] = [...this.#forms].sort(([, a], [, b]) => b.nodes - a.nodes)
    const gaps = [...this.#gaps, ['that built another form', this.#built - (form?.nodes ?? 0)] as const]
    const notes = gaps.filter(([, count]) => count > 0).map(([which, count]) => `nodes ${which}: ${count}`)
    if (!form && notes.length === 0) notes.push('no node answered within evaluation.deadlineSeconds')
    return {
      ranges,
      nextRanges: this.#activations.chooseRanges() ?? ranges,
      evaluation: form && {
        ...form,
        digest: digest ?? '',
        float32: finish(form.float32),
        quantized: finish(form.quantized),
      },
      note: truncate(notes.join('; '), MAX_NOTE_LENGTH) || undefined,
    }
  }

  /** The text is signed with the version, which never names a node. */
  #describeGap(reported: FormEvaluation | undefined): string | undefined {
    if (!reported) return 'that sent no evaluation of it'
    if (!reported.quantized) return (this.#failure ??= `that failed to evaluate it (${reported.failure})`)
    if (reported.quantized.samples === 0) return 'without held-out samples'
    // Clipped inputs are the more likely cause, so they are named first.
    if (reported.clipsInputs) return "whose inputs exceed the file's fixed range"
    if (reported.clipsOutputs) return "whose predictions exceed the file's fixed output range"
    return reported.isTooSmall ? 'with too few samples to calibrate it' : undefined
  }

  #findForm(digest: string): Form | undefined {
    const create = (): EvaluationAggregator => new EvaluationAggregator(this.#settings)
    if (!this.#forms.has(digest) && this.#forms.size < MAX_FORMS)
      this.#forms.set(digest, { nodes: 0, samples: 0, float32: create(), quantized: create() })
    return this.#forms.get(digest)
  }
}

function finish(total: EvaluationAggregator): Record<string, number> {
  return Object.fromEntries(
    Object.entries(total.summarize().metrics).filter(([, value]) => Number.isFinite(value)),
  )
}
