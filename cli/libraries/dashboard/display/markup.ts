// Markup as data, for layouts that both the pages and the report show. A string is always text, never markup.

/** Attributes have React's names. `style` is not one of them, because the report's security policy forbids it. */
export type Markup = string | { tag: string; attributes: Attributes; children: readonly Markup[] }
type Attributes = Readonly<Record<string, string | number>>

export function element(tag: string, attributes: Attributes, ...children: Markup[]): Markup {
  return { tag, attributes, children }
}

/** A table that scrolls sideways if it is too wide. */
export function createTable(label: string, className: string, header: Markup[], rows: Markup[][]): Markup {
  const head = element('thead', {}, element('tr', {}, ...header))
  const body = element('tbody', {}, ...rows.map((cells) => element('tr', {}, ...cells)))
  return element(
    'div',
    { className: 'scroller', role: 'group', 'aria-label': `${label}, scrollable`, tabIndex: 0 },
    element('table', { className, 'aria-label': label }, head, body),
  )
}

export function createDisclosure(title: string, content: Markup): Markup {
  return element('details', {}, element('summary', {}, title), content)
}
