import type { RuleTester } from 'oxlint/plugins-dev'

/** A lint rule written in JavaScript. oxlint exports this type only through its rule tester. */
export type Rule = Parameters<RuleTester['run']>[1]
