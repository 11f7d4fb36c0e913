// The package has no types. These are the parts that xml-parts.ts uses.
declare module 'saxen' {
  export class Parser {
    on(event: 'openTag', handle: (name: string, getAttributes: () => Record<string, string>) => void): this
    on(event: 'closeTag' | 'text' | 'cdata' | 'error', handle: (text: string) => void): this
    write(xml: string): this
    end(): unknown
  }
}
