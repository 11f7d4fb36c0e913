import { expect, it } from 'vitest'
import { NO_RECORD } from '#federation/wire/reports/released-messages.ts'
import { limitNote } from './wording.ts'

it.each([
  ['ReasonOnly', `${NO_RECORD} in /srv/a`, NO_RECORD],
  ['ReasonOnly', `/srv/a: ${NO_RECORD}`, expect.stringContaining('withholds the details') as string],
  ['Full', `${NO_RECORD} in /srv/a`, `${NO_RECORD} in …`],
] as const)('with messages: %s, limits the note "%s"', (messages, note, sent) => {
  expect(limitNote(note, { messages, hidden: ['/srv/a'], topics: [] })).toEqual(sent)
})
