package realhost

import (
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// RefuseIgnoredNegation fails the test if a script has a command with ! that cannot fail it.
// The option -e does not apply to such a command, so sh -ec '! true; true' succeeds.
func RefuseIgnoredNegation(t T, script string) {
	t.Helper()
	command := ignoredNegation(script)
	if command != "" {
		t.Fatalf("the shell would ignore the status of %q; give it a call of its own, or add || exit 1:\n%s",
			command, script)
	}
}

// ignoredNegation returns a negated command whose status nothing reads, or "".
func ignoredNegation(script string) (command string) {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return "" // the shell reports it
	}

	isRead := map[*syntax.Stmt]bool{}
	readLast(isRead, file.Stmts, true)
	syntax.Walk(file, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.CmdSubst:
			readLast(isRead, node.Stmts, true)
		case *syntax.Stmt:
			isIgnored := node.Negated && (!isRead[node] || node.Background)
			if isIgnored {
				command = script[node.Pos().Offset():node.End().Offset()]
			}
			readParts(isRead, node.Cmd, isRead[node])
		}
		return true
	})
	return command
}

// readParts marks the statements of a compound command whose status is read.
func readParts(isRead map[*syntax.Stmt]bool, command syntax.Command, isWholeRead bool) {
	switch c := command.(type) {
	case *syntax.BinaryCmd:
		isRead[c.X] = isWholeRead || c.Op == syntax.OrStmt
		isRead[c.Y] = isWholeRead
	case *syntax.Block:
		readLast(isRead, c.Stmts, isWholeRead)
	case *syntax.Subshell:
		readLast(isRead, c.Stmts, true)
	case *syntax.FuncDecl:
		isRead[c.Body] = true
	case *syntax.WhileClause:
		readLast(isRead, c.Cond, true)
	case *syntax.IfClause:
		for branch := c; branch != nil; branch = branch.Else {
			readLast(isRead, branch.Cond, true)
			readLast(isRead, branch.Then, isWholeRead)
		}
	case *syntax.CaseClause:
		for _, item := range c.Items {
			readLast(isRead, item.Stmts, isWholeRead)
		}
	}
}

func readLast(isRead map[*syntax.Stmt]bool, list []*syntax.Stmt, isListRead bool) {
	if len(list) > 0 {
		isRead[list[len(list)-1]] = isListRead
	}
}
