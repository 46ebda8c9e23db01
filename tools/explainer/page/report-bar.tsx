/** The line that says where the run of a report comes from. */
import type { Report } from '../embedded.js'

/** Renders the verdict, any warning, the seed and the command. */
export const ReportBar = ({ report: { verdict, warning, seed, command } }: { readonly report: Report }) => (
  <section class="report" aria-label="Report" tabIndex={0} data-verdict={verdict}>
    <b>Verdict: {verdict}</b> {warning === undefined ? null : <b data-warning>Warning: {warning}.</b>}{' '}
    <span data-seed={seed}>seed {seed}</span> <code>{command}</code>
  </section>
)
