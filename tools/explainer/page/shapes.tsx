/** Renders the stage's shapes as SVG elements. */
import type { VNode } from 'preact'
import { h } from 'preact'
import type { Shape } from '../stage/shape.js'

/** Converts a shape and its children to an element. */
export const elementOf = ({ tag, attributes, children }: Shape): VNode =>
  h(
    tag,
    { ...attributes },
    children.map((child) => (typeof child === 'string' ? child : elementOf(child))),
  )
