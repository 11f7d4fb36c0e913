import { expect, it } from 'vitest'
import { formatMissingData } from './notes.ts'

it.each([
  [['/srv/x/d.csv'], 'job/data/b/d.csv'],
  [['/x/d.csv', '/y/d.csv'], 'job/data/b/x/d.csv, job/data/b/y/d.csv'],
])('names the local files for %j', (paths, files) => {
  expect(formatMissingData('job', 'b', paths)).toBe(`b has no file for ${paths.join(', ')}; create ${files}`)
})
