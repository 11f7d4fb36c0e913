import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { checkoutFolder } from '#build/common/paths.ts'

// charts/text holds templates, whose links are relative to the generated chart.
const PAGES = execFileSync('git', ['ls-files', '*.md', ':!charts/text'], { cwd: checkoutFolder })
  .toString()
  .trim()
  .split('\n')
  .map((page) => join(checkoutFolder, page))

/** Returns the anchors that GitHub derives from a page's headings. */
function listAnchors(page: string): string[] {
  const headings = readFileSync(page, 'utf8').match(/(?<=^#+ ).*/gm) ?? []
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )
}

it('has no link to a missing file or heading in the docs', () => {
  const links = PAGES.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(/\]\(([\w./-]*)(?:#([\w-]+))?\)/g)].map(([, path, anchor]) => ({
      page,
      target: path ? join(dirname(page), path) : page,
      anchor,
    })),
  )
  const broken = links.filter(
    ({ target, anchor }) => !existsSync(target) || (anchor && !listAnchors(target).includes(anchor)),
  )
  expect(links.length).toBeGreaterThan(100)
  expect(broken).toEqual([])
})

it('names only existing pages and headings in the source', () => {
  const sources = [':!*.md', ':!*.test.ts', ':!e2e/compatibility/recorded']
  const pattern = String.raw`\bdocs/[a-z0-9/-]+\.md(#[a-z0-9-]+)?`
  const found = execFileSync('git', ['grep', '-IohE', pattern, '--', ...sources], { cwd: checkoutFolder })
  const names = [...new Set(found.toString().trim().split('\n'))]
  const wrong = names.filter((name) => {
    const [path = '', anchor] = name.split('#')
    const page = join(checkoutFolder, path)
    return !existsSync(page) || (anchor && !listAnchors(page).includes(anchor))
  })
  expect(names.length).toBeGreaterThan(30)
  expect(wrong).toEqual([])
})
