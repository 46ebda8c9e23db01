/** The responsive stylesheet of the status page. It follows the system's light or dark theme. */
import { SAMPLE_INTERVAL_MS } from './recent-rates.js'

/** The age at which the page marks itself as out of date. It has then missed two refreshes. */
export const STALE_AFTER_MS = 3 * SAMPLE_INTERVAL_MS

export const STYLE = `
:root { color-scheme: light dark; --ink: #1c2024; --paper: #fff; --quiet: #646c76; --rule: #dfe3e8; --card: #f6f7f9;
  --line: #2563c9; --good: #17703a; --pending: #8a5a00; --bad: #b3261e }
@media (prefers-color-scheme: dark) { :root { --ink: #e6e8eb; --paper: #15181c; --quiet: #98a1ac; --rule: #2d333b;
  --card: #1d2126; --line: #79a9f5; --good: #6fce90; --pending: #e6b450; --bad: #ff8f85 } }
* { box-sizing: border-box }
body { margin: 0 auto; max-width: 60rem; padding: 1.5rem 1rem 3rem; background: var(--paper); color: var(--ink);
  font: 15px/1.5 system-ui, sans-serif; font-variant-numeric: tabular-nums }
header { display: flex; flex-wrap: wrap; align-items: center; gap: .25rem .75rem }
h1 { font-size: 1.6rem; margin: 0 } h2 { font-size: 1rem; margin: 2rem 0 .5rem } p { margin: 0 }
header p { border: 1px solid; border-radius: 1rem; padding: 0 .7rem; font-weight: 600 }
header ul { flex-basis: 100%; margin: .25rem 0 0; padding-left: 1.1rem }
#updated { margin-bottom: 1rem; font-size: .8rem }
#stale { visibility: hidden; height: 0; overflow: hidden; color: var(--bad); font-weight: 600; animation-name: warn }
header p, .good { animation-name: doubt }
#stale, header p, .good { animation-delay: ${STALE_AFTER_MS}ms; animation-fill-mode: forwards }
@keyframes warn { to { visibility: visible; height: auto; margin-bottom: 1rem; padding: .5rem .75rem; border: 2px solid; border-radius: .5rem } }
@keyframes doubt { to { color: var(--quiet); text-decoration-line: line-through } }
dl { display: grid; grid-template-columns: repeat(4, 1fr); gap: 1px; margin: 0;
  background: var(--rule); border: 1px solid var(--rule); border-radius: .5rem; overflow: hidden }
dl div { background: var(--card); padding: .5rem .75rem } dt, small, .quiet { color: var(--quiet) } dt, small { font-size: .8rem }
dd { margin: 0; font-size: 1.1rem; font-weight: 600 }
.rates { display: grid; grid-template-columns: repeat(3, 1fr); gap: 1rem 1.5rem; margin-top: 1.5rem }
figure { margin: 0 } figcaption { display: flex; justify-content: space-between; align-items: baseline }
svg { display: block; width: 100%; height: 3.5rem; fill: none } svg * { vector-effect: non-scaling-stroke }
polyline { stroke: var(--line); stroke-width: 1.5; stroke-linejoin: round } polygon { fill: var(--line); opacity: .14 }
line { stroke: var(--rule) }
section div { overflow-x: auto } section p { margin-top: .5rem } table { border-collapse: collapse; width: 100% }
th, td { text-align: left; padding: .35rem .75rem .35rem 0; border-bottom: 1px solid var(--rule); white-space: nowrap }
th { font-size: .8rem; font-weight: 500; color: var(--quiet) }
.good { color: var(--good) } .pending { color: var(--pending) } .bad { color: var(--bad) }
@media (max-width: 40rem) { dl { grid-template-columns: repeat(2, 1fr) } .rates { grid-template-columns: 1fr }
  th, td { white-space: normal; padding-right: .5rem; font-size: .8rem } }
footer { display: flex; gap: 1.25rem; margin-top: 2rem } a { color: var(--line) }
`
