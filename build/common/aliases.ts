import packageDescription from '../../package.json' with { type: 'json' }

const ALIASES: Readonly<Record<string, string>> = packageDescription.imports

/** Converts an import such as `#training/index.ts` to its path in the checkout. */
export function resolveAlias(specifier: string): string {
  const [alias = '', ...rest] = specifier.split('/')
  return ALIASES[`${alias}/*`]?.slice('./'.length).replace('*', rest.join('/')) ?? specifier
}
