/* The road network, as map.json describes it. */

export interface Junction {
  readonly name: string
  /** Meters east and north of the southwest corner. */
  readonly x: number
  readonly y: number
}

/** One direction of a road between two junctions. It has one lane, and one roadside controller of the same name. */
export interface RoadSegment {
  readonly name: string
  readonly from: string
  readonly to: string
  readonly district: string
  /** Meters. */
  readonly length: number
  /** Travel time at the speed limit. */
  readonly freeFlowSeconds: number
  /** Whether it ends at a traffic signal. */
  readonly hasSignal: boolean
}

export interface CityMap {
  readonly junctions: readonly Junction[]
  readonly segments: readonly RoadSegment[]
  /** The junction where emergency vehicles start. */
  readonly station: string
}
