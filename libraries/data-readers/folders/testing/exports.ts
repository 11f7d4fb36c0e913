// Builds the files that labeling tools export.
import { parquetWriteBuffer } from 'hyparquet-writer'

import { encodePng } from '../../media/encode.ts'

/** A mask of 4 × 4 pixels whose rows have these colors. */
export function aColorMask(...rows: readonly (readonly number[])[]): Buffer {
  const data = Uint8Array.from(
    { length: 48 },
    (_, at) => rows[Math.floor(at / 12) % rows.length]?.[at % 3] ?? 0,
  )
  return encodePng({ height: 4, width: 4, channels: 3, data })
}

/** A task of Label Studio's JSON export, with one annotation for each choice. */
export function aTask(
  image: string,
  ...choices: readonly string[]
): { id: number; data: object; annotations: object[] } {
  const toResult = (choice: string) => [
    { from_name: 'choice', type: 'choices', value: { choices: choice.split('+') } },
  ]
  return {
    id: 1,
    data: { image },
    annotations: choices.map((choice) => ({ was_cancelled: false, result: toResult(choice) })),
  }
}

/** A Parquet file as Hugging Face writes it. */
export function aShard(
  images: readonly (Uint8Array | null)[],
  labels: readonly number[],
  names: readonly string[],
  rowGroupSize = 2,
): Buffer {
  const features = { image: { _type: 'Image' }, label: { _type: 'ClassLabel', names } }
  return Buffer.from(
    parquetWriteBuffer({
      schema: [
        { name: 'root', num_children: 2 },
        { name: 'image', repetition_type: 'OPTIONAL', num_children: 2 },
        { name: 'bytes', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY' },
        { name: 'path', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY', converted_type: 'UTF8' },
        { name: 'label', repetition_type: 'OPTIONAL', type: 'INT32' },
      ],
      columnData: [
        { name: 'image', data: images.map((bytes) => ({ bytes, path: 'a.png' })) },
        { name: 'label', data: [...labels] },
      ],
      kvMetadata: [{ key: 'huggingface', value: JSON.stringify({ info: { features } }) }],
      rowGroupSize,
    }),
  )
}
