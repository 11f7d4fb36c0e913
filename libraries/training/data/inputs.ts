/*
 * Reads the entries of spec.inputs in any of their forms: the manifest, the hub's plan, or a model's description.
 * All entries describe the same sample, so a column may be in several of them, and their windows end at the same row.
 */
import type { WindowShape } from './windows.ts'

interface Entry {
  readonly columns?: readonly { readonly name: string }[] | undefined
  readonly window?: WindowShape | undefined
  readonly image?: object | undefined
  readonly audio?: object | undefined
}

type Content<Data extends Entry> = Pick<Data, keyof Entry> & { readonly name?: string }

/** Returns the entries of a plan or a description. An entry without a name stands for all inputs of the model. */
export function listInputs<Data extends Entry & { readonly inputs?: readonly Content<Data>[] | undefined }>(
  data: Data | undefined,
): readonly Content<Data>[] {
  if (data?.inputs) return data.inputs
  const { columns, window, image, audio } = data ?? {}
  return data && (columns ?? image ?? audio) ? [{ columns, window, image, audio }] : []
}

/**
 * Returns what a sample is read from: each column once, as the first entry with it declares it, the longest window,
 * and the image or recording. For a single entry, that is the entry.
 */
export function mergeInputs<Input extends Entry>(
  inputs: readonly Input[] = [],
): Partial<Pick<Input, keyof Entry>> {
  const all = inputs.flatMap(({ columns = [] }) => columns)
  const columns = [...Map.groupBy(all, ({ name }) => name).values()].map(([first]) => first)
  const [window] = inputs.flatMap(({ window }) => window ?? []).sort((one, other) => other.rows - one.rows)
  const { image, audio } = inputs.find(({ image, audio }) => image ?? audio) ?? {}
  return {
    ...(columns.length > 0 && { columns }),
    ...(window && { window }),
    ...(image && { image }),
    ...(audio && { audio }),
  } as Partial<Pick<Input, keyof Entry>>
}
