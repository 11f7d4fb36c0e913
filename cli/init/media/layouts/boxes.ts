// Recognizes exports of bounding boxes, so that their directories are not taken for classes.
import { join, parse } from 'node:path'
import { type Layout, type Listing, toStem } from './layout.ts'
import { peek } from './peek.ts'

const MAX_PEEKS = 10
const FORMATS = [
  { tool: 'COCO', extension: '.json', content: /"bbox"\s*:/ },
  { tool: 'LabelMe', extension: '.json', content: /"shape_type"\s*:/ },
  { tool: 'Pascal VOC', extension: '.xml', content: /<bndbox>/ },
  { tool: 'CVAT', extension: '.xml', content: /<(?:box|polygon) [^>]*label=/ },
  { tool: 'YOLO', extension: '.txt', content: /^\d+(?: [01]\.\d+){4}/m },
]

export function toBoxes(tool: string): Layout {
  return {
    name: `bounding boxes or regions (${tool})`,
    labels: { type: 'None' },
    problem: `has bounding boxes or regions (${tool}), which the built-in engine does not train on; export masks, crop the objects into a directory per class, or use your own trainer (docs/guides/flower-nvflare.md)`,
  }
}

export async function readBoxes({ dir, media, others }: Listing): Promise<Layout | undefined> {
  const stems = new Set(media.map(toStem))
  for (const { tool, extension, content } of media.length > 0 ? FORMATS : []) {
    const files = others.filter(
      (name) => name.endsWith(extension) && (extension !== '.txt' || stems.has(parse(name).name)),
    )
    for (const name of files.slice(0, MAX_PEEKS))
      if (content.test(await peek(join(dir, name)))) return toBoxes(tool)
  }
  return undefined
}
