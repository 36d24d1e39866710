/** A breakdown of a request's time, in milliseconds per stage. */
export type Stages = Readonly<Record<string, number>>
