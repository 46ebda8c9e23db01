/** A fake solver process that reports ready and exits on its first request. */
process.on('message', () => process.exit(3))
process.send({ kind: 'ready', version: 'fake' })
