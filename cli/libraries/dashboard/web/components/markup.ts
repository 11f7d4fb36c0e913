import { createElement, type ReactNode } from 'react'
import type { Markup } from '#dashboard/display/markup.ts'

export function toReact(markup: Markup, key?: number): ReactNode {
  if (typeof markup === 'string') return markup
  return createElement(markup.tag, { ...markup.attributes, key }, markup.children.map(toReact))
}
