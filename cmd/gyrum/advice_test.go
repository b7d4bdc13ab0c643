package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/internal/util/advice"
)

// notOverSSH matches the files whose messages no controller relays, with the reason.
var notOverSSH = regexp.MustCompile(`_test\.go$|_gen\.go$|/testdata/` +
	`|^app/(discover|adopt/ansible|adopt/ansiblerun)/` + // adopt's hints are its own
	`|^app/(hub|fleet|protocol|evaluator|change/bootstrap|rehearse/hostscan|author/(scaffold|starter|tapes))/` +
	`|^app/(agent/\w+|change/chroot|ui/text/(agent|fleet|metrics)\w*)\.go` + // these are local too
	`|^app/ui/filediff/hub\.go` + // only a hub gets these diffs
	`|^engine/catalog/(finding|lint/lint)\.go` + // reference texts
	`|^(engine/undo/pending|internal/backend/checkout/update)\.go`) // unit descriptions and a reflog entry

// Code that runs on a host names a command only through package advice, and gyrum ssh accepts each such command.
func TestRecommendedCommandsWorkOverSSH(t *testing.T) {
	local := regexp.MustCompile(`gyrum (status|doctor|pause|confirm|undo|cleanup|check|apply|history|show|untracked|patch|rehearse)\b`)
	relayed := []string{"check", "cleanup", "doctor", "history", "pause", "printer", "show", "status", "undo", "untracked"}
	commands := 0
	for _, dir := range []string{"cmd/gyrum", "app", "engine", "internal", "plugins"} {
		err := fs.WalkDir(os.DirFS("../.."), dir, func(file string, _ fs.DirEntry, err error) error {
			name, inMain := strings.CutPrefix(strings.TrimSuffix(file, ".go"), "cmd/gyrum/")
			if err != nil || !strings.HasSuffix(file, ".go") || notOverSSH.MatchString(file) || inMain && !strings.Contains(name, "/") && !slices.Contains(relayed, name) {
				return err
			}
			parsed, err := parser.ParseFile(token.NewFileSet(), "../../"+file, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.Inspect(parsed, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.KeyValueExpr: // help, and the argument errors that the controller prevents
					key, _ := n.Key.(*ast.Ident)
					return key == nil || !slices.Contains([]string{"Long", "Example", "Args"}, key.Name)
				case *ast.BasicLit:
					if local.MatchString(n.Value) && !strings.HasPrefix(n.Value, `"previous is `) { // that field's purpose is no advice
						t.Errorf("%s: %.100s names a local command; use advice.Command or advice.OnHost", file, n.Value)
					}
				case *ast.CallExpr:
					switch adviceCall(n) {
					case "OnHost":
						return false
					case "Command":
						commands++
						acceptedOverSSH(t, file, n.Args)
					}
				}
				return true
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if commands < 20 {
		t.Errorf("only %d recommended commands were found", commands)
	}
}

// adviceCall returns the name of the function of package advice that is called, or "".
func adviceCall(call *ast.CallExpr) string {
	if f, is := call.Fun.(*ast.SelectorExpr); is {
		if pkg, is := f.X.(*ast.Ident); is && pkg.Name == "advice" {
			return f.Sel.Name
		}
	}
	return ""
}

func acceptedOverSSH(t *testing.T, file string, call []ast.Expr) {
	var words []string
	for _, arg := range call {
		word := "RUN"
		if literal, is := arg.(*ast.BasicLit); is {
			word, _ = strconv.Unquote(literal.Value)
		}
		words = append(words, word)
	}
	line := advice.Remote{Host: "web-1", Flags: []string{"--ssh-config=c"}}.Command(words[0], words[1:]...)
	cmd, args, err := newRootCmd(testProgram()).Find(strings.Fields(line)[1:])
	if err == nil {
		err = cmd.ParseFlags(args)
	}
	if err != nil || cmd.CommandPath() != "gyrum ssh "+words[0] || !slices.Equal(cmd.Flags().Args(), []string{"web-1"}) {
		t.Errorf("%s recommends %s, which does not run that command on that host: %v", file, line, err)
	}
}
