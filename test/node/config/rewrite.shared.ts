/** What the tests of rewrite.*test.ts share. */

export const example = `# The first comment
port 7001

# Old name, old place
slave-priority 7
save 10 20
save 30 40


timeout 5
timeout 6
rename-command FLUSHALL ""
some-directive of another version
requirepass "p w"
maxmemory 100mb
# The end`;
