// CVAT's own XML format with a tag for each image. CVAT can export the same labels as class folders.
import { join } from 'node:path'
import type { Layout, Listing } from './layout.ts'
import { peek } from './peek.ts'

const FILE = 'annotations.xml'

export async function readCvatTags({ dir, others }: Listing): Promise<Layout | undefined> {
  if (!others.includes(FILE) || !(await peek(join(dir, FILE))).includes('<tag ')) return undefined
  const problem = `has CVAT's tags in ${FILE}, which is not read; export the task as ImageNet 1.0, with its images`
  return { name: 'CVAT tags', labels: { type: 'None' }, problem }
}
