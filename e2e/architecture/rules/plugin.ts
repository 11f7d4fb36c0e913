// The lint rules that oxlint lacks. oxlint.config.ts loads them as `tributary/NAME`.
import { branches } from './branches.ts'
import { disableComments } from './disable-comments.ts'
import { noMessageParsing } from './no-message-parsing.ts'
import { noRestrictedSyntax } from './no-restricted-syntax.ts'

export default {
  meta: { name: 'tributary' },
  rules: {
    branches,
    'disable-comments': disableComments,
    'no-message-parsing': noMessageParsing,
    'no-restricted-syntax': noRestrictedSyntax,
  },
}
