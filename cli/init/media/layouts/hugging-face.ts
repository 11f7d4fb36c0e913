// Hugging Face's imagefolder and audiofolder, whose metadata file names each file in the column file_name.
import { readNamedTable } from './label-table.ts'
import type { Layout, Listing } from './layout.ts'

const METADATA = ['metadata.csv', 'metadata.jsonl', 'metadata.parquet']

export async function readMetadata(listing: Listing): Promise<Layout | undefined> {
  const file = METADATA.find((name) => listing.others.includes(name))
  const layout = file === undefined ? undefined : await readNamedTable(listing, file, 'Hugging Face metadata')
  return layout?.labels.fileColumn?.endsWith('file_name') ? layout : undefined
}
