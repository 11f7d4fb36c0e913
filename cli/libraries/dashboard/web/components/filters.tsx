// Inputs whose value lives in the address's query.
import { NativeSelect, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import { setQuery, useQuery } from '../data/use-query.ts'

interface Props {
  label: string
  parameter: string
  /** The parameter of a page number that a change resets. */
  resets?: string
}

function change({ parameter, resets }: Props, value: string): void {
  setQuery({ [parameter]: value, ...(resets && { [resets]: '' }) })
}

export function Search(props: Props): ReactNode {
  return (
    <TextInput
      type="search"
      size="xs"
      maxLength={253}
      aria-label={props.label}
      placeholder={props.label}
      value={useQuery(props.parameter)}
      onChange={(event) => change(props, event.currentTarget.value)}
    />
  )
}

export interface Option {
  value: string
  label: string
}

export function Choice(props: Props & { value: string; options: readonly (Option | string)[] }): ReactNode {
  return (
    <NativeSelect
      size="xs"
      aria-label={props.label}
      value={props.value}
      data={props.options}
      onChange={(event) => change(props, event.currentTarget.value)}
    />
  )
}

/** A choice that can be empty. The selected value stays listed after its last match is gone, so that it can be seen. */
export function Filter(
  props: Props & { all: string; values: Iterable<string>; toLabel?: (value: string) => string },
): ReactNode {
  const value = useQuery(props.parameter)
  const values = [...new Set([...props.values, value])].filter((each) => each !== '')
  if (value === '' && values.length < 2) return null
  const options = values.map((each) => ({ value: each, label: props.toLabel?.(each) ?? each }))
  return <Choice {...props} value={value} options={[{ value: '', label: props.all }, ...options]} />
}

export function matchesSearch(search: string, ...texts: (string | undefined)[]): boolean {
  const part = search.trim().toLowerCase()
  return texts.some((text) => text?.toLowerCase().includes(part))
}
