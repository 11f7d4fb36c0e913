// The API server rejects an edit of these fields, so advice that names one must say what to do instead.

/** By kind; a test compares them with the CRDs. */
export const IMMUTABLE_FIELDS = {
  FederatedRound: [
    'aggregation',
    'dataset',
    'evaluation',
    'lateUpdates',
    'modelRef',
    'personalization',
    'privacy',
    'survey',
    'task',
    'trainer',
    'training',
    'transfer',
  ],
  EdgeModel: ['inputs', 'outputs'],
}

export function withImmutableNote(next: string): string {
  if (/recreate/i.test(next)) return next
  const named = new Set(next.match(/(?<=\bspec\.)\w+/g))
  const notes = Object.entries(IMMUTABLE_FIELDS).flatMap(([kind, fields]) => {
    const paths = fields.filter((field) => named.has(field)).map((field) => `spec.${field}`)
    return paths.length > 0 ? `To change ${paths.join(' or ')}, create another ${kind}.` : []
  })
  return [next, ...notes].join(' ')
}
