/** Renders the inline Markdown that clauses use: `code` and **strong**. */
export const InlineMarkdown = ({ text }: { readonly text: string }) => (
  <>
    {text.split(/(`[^`]*`|\*\*[^*]*\*\*)/).map((part, index) => {
      if (part.startsWith('`')) return <code key={index}>{part.slice(1, -1)}</code>
      return part.startsWith('**') ? <b key={index}>{part.slice(2, -2)}</b> : part
    })}
  </>
)
