// Builds elements. Strings become text nodes, so nothing that a device or node is called can become markup.
type Attributes = Readonly<Record<string, string | number>>
export type Child = Node | string

export function html(tag: string, attributes: Attributes = {}, ...children: Child[]): Element {
  return fill(document.createElement(tag), attributes, children)
}

export function svg(tag: string, attributes: Attributes = {}, ...children: Child[]): Element {
  return fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children)
}

function fill(element: Element, attributes: Attributes, children: Child[]): Element {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value))
  element.append(...children)
  return element
}

export function find(id: string): HTMLElement {
  const element = document.getElementById(id)
  if (!element) throw new Error(`the page has no element #${id}`)
  return element
}

/** Keeps unchanged children, so that a selection survives and a screen reader announces nothing twice. */
export function show(id: string, ...children: Child[]): void {
  const parent = find(id)
  for (const [index, child] of children.entries()) {
    const node = typeof child === 'string' ? document.createTextNode(child) : child
    const old = parent.childNodes[index]
    if (!old) parent.append(node)
    else if (!old.isEqualNode(node)) old.replaceWith(node)
  }
  while (parent.childNodes.length > children.length) parent.lastChild?.remove()
}
