// Runs the examples of docs/guides/privacy.md. To save time, the campaigns and the data are shortened, and the folder is
// simulated once with all campaigns. guides.cluster.test.ts applies them unchanged to an API server.
import { globSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { sum } from '#util/sum.ts'
import { listMissingLines, readBlocks, readCommands, readPrivacyCampaigns, runCommand } from './guide.ts'

const ROWS = 100
const SHORTENED: Readonly<Record<string, number>> = {
  rounds: 1,
  epochs: 1,
  samplingRate: 0.5,
  maxSamples: 64,
}

/** Returns the number of rows that the file had. */
function shortenFile(file: string): number {
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n')
  writeFileSync(file, `${lines.slice(0, ROWS + 1).join('\n')}\n`)
  return lines.length - 1
}

it('completes every campaign of the privacy guide, with the output that it shows', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tributary-guide-'))
  const [create = '', ...commands] = readCommands('privacy').map(({ command }) => command)
  await runCommand(create, directory.path)
  const original = join(directory.path, 'digits/manifests/federated-round.yaml')
  const campaigns = readPrivacyCampaigns(readFileSync(original, 'utf8'))
  rmSync(original)
  for (const campaign of campaigns) {
    const shortened = JSON.stringify(campaign, (key, value: unknown) => SHORTENED[key] ?? value)
    writeFileSync(join(original, `../${campaign.metadata.name}.yaml`), shortened)
  }
  const rows = globSync(join(directory.path, 'digits/**/*.csv')).map((file) => shortenFile(file))
  // The guide derives samplingRate and maxSamples from these numbers.
  expect([Math.min(...rows), sum(rows) / rows.length]).toEqual([783, 1000])

  let output = ''
  for (const command of commands) output += await runCommand(command, directory.path)

  const names = ['private', 'nodes', 'masked', 'clipped']
  expect(campaigns.map(({ metadata }) => metadata.name)).toEqual(names)
  for (const name of names) expect(output).toContain(`Results of ${name}, round 1`)
  const shown = readBlocks('privacy').flatMap(({ language, text }) =>
    language === 'text' ? text.split('\n') : [],
  )
  expect(shown).toContain('Cost of the guarantees:')
  // With the same number of rounds, both guarantees share one unprotected copy.
  expect(listMissingLines(shown, output.replaceAll('nodes-plain', 'private-plain')), output).toEqual([])
})
