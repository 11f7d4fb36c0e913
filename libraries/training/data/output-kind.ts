/*
 * What a model's prediction holds. An EdgeModel may declare it in outputs[0].holds. Without a declaration, the compiler
 * infers it from the graph and the loss, and programs that see only the numbers infer it from their range.
 */

export const OUTPUT_KINDS = ['Logits', 'Probabilities', 'Values'] as const
export type OutputKind = (typeof OUTPUT_KINDS)[number]
