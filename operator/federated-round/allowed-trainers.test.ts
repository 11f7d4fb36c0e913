import { describe, expect, it } from 'vitest'
import { AllowedTrainer, explainNotAllowed } from './allowed-trainers.ts'
import { IMAGE_PATTERN, matchesImage } from './image-pattern.ts'

const A = `sha256:${'a'.repeat(64)}`
const B = `sha256:${'b'.repeat(64)}`

describe('image patterns', () => {
  it.each([
    {
      pattern: 'r.io/t:1.4',
      yes: ['r.io/t:1.4'],
      no: ['r.io/t:1.40', 'r.io/t:1x4', 'r.io/t', `r.io/t:1.4@${A}`],
    },
    { pattern: 'r.io/t', yes: ['r.io/t', 'r.io/t:latest'], no: ['r.io/t:1', `r.io/t@${A}`, 'r.io/t/u'] },
    {
      pattern: `r.io/t@${A}`,
      yes: [`r.io/t@${A}`, `r.io/t:2@${A}`],
      no: [`r.io/t@${B}`, `r.io/u@${A}`, 'r.io/t'],
    },
    { pattern: `r.io/t:1@${A}`, yes: [`r.io/t@${A}`], no: ['r.io/t:1', `r.io/t:1@${B}`] },
    {
      pattern: 'r.io/t:1.*',
      yes: ['r.io/t:1.4', 'r.io/t:1.4-gpu'],
      no: ['r.io/t:2.1', 'r.io/t', `r.io/t:1.4@${A}`],
    },
    {
      pattern: 'r.io/t:*',
      yes: ['r.io/t', 'r.io/t:2', `r.io/t@${A}`, `r.io/t:2@${A}`],
      no: ['r.io/tt:2', 'r.io/t:2/u'],
    },
    { pattern: 'repo:*', yes: ['repo:1'], no: ['repo:5000/other', 'repo:5000/other:1', 'repo.other.io/t:1'] },
    {
      pattern: 'r.io/team/*',
      yes: ['r.io/team/a', 'r.io/team/a:1', `r.io/team/a@${A}`],
      no: ['r.io/team', 'r.io/team/', 'r.io/team/..', 'r.io/team/../b', 'r.io/team/a/b', 'r.io/team2/a'],
    },
    {
      pattern: 'r.io/*',
      yes: ['r.io/a'],
      no: ['r.io.other.io/a', 'rxio/a', 'r.io:444/a', 'r.io@other.io/a', 'o.io/r.io/a'],
    },
    { pattern: 'r.io:5000/*/t-*:1', yes: ['r.io:5000/a/t-b:1'], no: ['r.io/a/t-b:1', 'r.io:5000/a/t-b:2'] },
    { pattern: 'r.io/ab*ba:1', yes: ['r.io/abba:1', 'r.io/ab-ba:1'], no: ['r.io/aba:1'] },
    { pattern: 'r.io/*a*a*a*a*a*a*b:1', yes: ['r.io/aaaaaab:1'], no: [`r.io/${'a'.repeat(500)}:1`] },
    { pattern: 'python:3.12', yes: ['python:3.12'], no: ['docker.io/library/python:3.12'] },
    { pattern: 'docker.io/library/*', yes: ['docker.io/library/python:3.12'], no: ['python:3.12'] },
    { pattern: '*', yes: ['python', `r.io/a/b:1@${A}`], no: [] },
  ])('$pattern matches only what it names', ({ pattern, yes, no }) => {
    expect(pattern).toMatch(IMAGE_PATTERN)
    expect([...yes, ...no].filter((image) => matchesImage(pattern, image))).toEqual(yes)
  })

  it.each([
    '',
    '*.io/t',
    'r.io*',
    'r.io*/t',
    '*/t',
    '*:1',
    'r.io:*/t',
    'r.io/../t',
    'r.io/t@*',
    'r.io/t@sha256:ab',
    'https://r.io/t',
  ])('rejects the pattern "%s"', (image) => {
    expect(AllowedTrainer.safeParse({ image, namespaces: ['*'] }).error?.message).toContain(
      'not in the registry',
    )
  })
})

describe('the list of allowed trainers', () => {
  const image = 'r.io/t:1'
  const command = ['python', 'a b']
  const entry = (changes: Partial<AllowedTrainer> = {}) => ({ image, namespaces: ['city'], ...changes })

  it.each([
    { name: 'an empty list', allowed: [], trainer: {}, lacks: `image ${image}` },
    { name: 'the entrypoint', allowed: [entry()], trainer: {} },
    { name: 'all namespaces', allowed: [entry({ namespaces: ['*'] })], trainer: {} },
    {
      name: 'another namespace',
      allowed: [entry({ namespaces: ['lab'] })],
      trainer: {},
      lacks: 'this image in namespace city',
    },
    { name: 'an unlisted command', allowed: [entry()], trainer: { command }, lacks: 'this command' },
    { name: 'the fixed command', allowed: [entry({ command })], trainer: { command } },
    {
      name: 'a further argument',
      allowed: [entry({ command })],
      trainer: { command: [...command, '-c'] },
      lacks: 'this command',
    },
    {
      name: 'other word boundaries',
      allowed: [entry({ command })],
      trainer: { command: ['python', 'a', 'b'] },
      lacks: 'this command',
    },
    {
      name: 'the entrypoint instead of the fixed command',
      allowed: [entry({ command })],
      trainer: {},
      lacks: "this image's own entrypoint",
    },
    { name: 'any command', allowed: [entry({ anyCommand: true })], trainer: { command } },
    {
      name: 'some of the groups',
      allowed: [entry({ supplementalGroups: [44, 45] })],
      trainer: { supplementalGroups: [45] },
    },
    {
      name: 'a further group',
      allowed: [entry({ supplementalGroups: [44] })],
      trainer: { supplementalGroups: [44, 6] },
      lacks: 'these supplementalGroups',
    },
    { name: 'a later entry', allowed: [entry(), entry({ command })], trainer: { command } },
    {
      name: 'permissions from two entries',
      allowed: [entry(), entry({ namespaces: ['lab'], anyCommand: true })],
      trainer: { command },
      lacks: 'this command',
    },
  ])('decides about $name', ({ allowed, trainer, lacks }) => {
    const message = explainNotAllowed(allowed, { image, ...trainer }, 'city')
    expect(message && /does not allow (.*): ask/.exec(message)?.[1]).toBe(lacks)
  })

  it('names an entry that allows the trainer', () => {
    const trainer = { image, command, supplementalGroups: [44] }
    const [suggested = ''] = /\{.*\}/.exec(explainNotAllowed([], trainer, 'city') ?? '') ?? []
    expect(explainNotAllowed([AllowedTrainer.parse(JSON.parse(suggested))], trainer, 'city')).toBeUndefined()
  })

  it('allows everything in a local run', () => {
    expect(explainNotAllowed('All', { image, command, supplementalGroups: [44] }, 'city')).toBeUndefined()
  })
})
