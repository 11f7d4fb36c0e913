// Recognizes what servers commonly send with status 200 in place of a model. A digest mismatch would not explain these.
import { createReadStream } from 'node:fs'
import { text } from 'node:stream/consumers'
import { SourceError } from './source.ts'

const PLACEHOLDERS = [
  { start: /^$/, message: 'the file is empty; name the model file, not its directory' },
  {
    start: /^version https:\/\/git-lfs\.github\.com\/spec\//,
    message:
      'the file is a Git LFS pointer; use a URL that serves the file itself, or upload it after git lfs pull',
  },
  {
    start: /^\s*<(!doctype html|html|head|body)[\s>]/i,
    message:
      'the server sent an HTML page, such as a login form or a preview; use the direct download URL, with credentials if it needs them',
  },
]

export async function assertNotPlaceholder(path: string): Promise<void> {
  const head = await text(createReadStream(path, { end: 1023 }))
  const found = PLACEHOLDERS.find(({ start }) => start.test(head))
  if (found) throw new SourceError('NotAModel', found.message)
}
