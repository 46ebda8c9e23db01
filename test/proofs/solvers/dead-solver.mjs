/** A fake solver process that exits during startup. */
process.exit(3)
