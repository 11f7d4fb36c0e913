import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { checkoutFolder } from '../common/paths.ts'
import { imageReference } from '../images/build.ts'

it('uses the same image references in the chart and the build', () => {
  const read = (file: string): unknown =>
    parse(readFileSync(path.join(checkoutFolder, 'charts/tributary', file), 'utf8'))
  const { appVersion } = read('Chart.yaml') as { appVersion: string }
  const { image } = read('values.yaml') as {
    image: Record<'operator' | 'edgeAgent', { repository: string; tag: string }>
  }
  const named = [image.operator, image.edgeAgent].map(
    ({ repository, tag }) => `${repository}:${tag || appVersion}`,
  )
  expect(named).toEqual([imageReference('operator'), imageReference('edge-agent')])
})
