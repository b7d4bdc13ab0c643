package controller_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/util/seed"
)

// This file has the full simulation. Each test is a job of make test-deep, so each has a similar number of scenes, from 150 to 300.

func TestEverySceneOfHarmlessEdits(t *testing.T) {
	playEveryScene(t, "harmless", "selection")
}

func TestEverySceneOfEditsOfTheLogin(t *testing.T) {
	playEveryScene(t, "login", "sshd")
}

func TestEverySceneOfEditsThatAwaitTheTimer(t *testing.T) {
	playEveryScene(t, "confirm-within", "network loads later")
}

func TestEverySceneOfASoak(t *testing.T) {
	playEveryScene(t, "soak")
}

func TestEverySceneOfOutagesThatStay(t *testing.T) {
	playEveryScene(t, "outage", "outage, never undone", "outage, no lock-out")
}

func TestEverySceneOfUndoneOutages(t *testing.T) {
	playEveryScene(t, "undone outage", "undone failure")
}

func TestEverySceneOfOutagesWithARiskyUndo(t *testing.T) {
	playEveryScene(t, "outage, undo too risky")
}

func TestEverySceneOfLateOutages(t *testing.T) {
	playEveryScene(t, "late outage", "undone late outage")
}

func TestEverySceneOfALateFailure(t *testing.T) {
	playEveryScene(t, "late failure")
}

func TestEverySceneOfLockouts(t *testing.T) {
	playEveryScene(t, "lock-out", "lock-out at next boot")
}

func TestEverySceneOfALockoutWithANewAccount(t *testing.T) {
	playEveryScene(t, "lock-out with a new account")
}

func TestEverySceneOfALockoutWithARemoval(t *testing.T) {
	playEveryScene(t, "lock-out with a removal")
}

func TestEverySceneOfCutNetworks(t *testing.T) {
	playEveryScene(t, "cut network", "command cuts network")
}

func TestEverySceneOfACleanupAndAnUndo(t *testing.T) {
	playEveryScene(t, "cleanup", "undo", "undo of the login")
}

func TestEverySceneOfAPatch(t *testing.T) {
	playEveryScene(t, "patch")
}

func TestEverySceneOfAPatchWithASoak(t *testing.T) {
	playEveryScene(t, "patch with a soak")
}

// playEveryScene plays each accident at each point of the named stories.
func playEveryScene(t *testing.T, names ...string) {
	if !seed.Full() {
		t.Skip("runs in make test-deep")
	}
	random := seed.Rand(t)
	synctest.Test(t, func(t *testing.T) {
		plugins := changetest.Plugins(t)
		all := allScenes(t, plugins, random, names)
		if len(all) == 0 {
			t.Fatal("the stories have no scenes")
		}
		for _, s := range all {
			s.play(newFleet(t, plugins))
		}
		t.Logf("played %d scenes", len(all))
	})
}

// TestEachStoryIsInTheFullSimulation reads the source, because a table of the tests could name one that does not exist.
func TestEachStoryIsInTheFullSimulation(t *testing.T) {
	const file = "everyscene_test.go"
	source, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var played []string
	for _, declaration := range source.Decls {
		function, isFunction := declaration.(*ast.FuncDecl)
		isFullTest := isFunction && strings.HasPrefix(function.Name.Name, "TestEverySceneOf")
		if isFullTest {
			played = append(played, stringsIn(function)...)
		}
	}
	slices.Sort(played)
	if !slices.Equal(played, storyNames()) {
		t.Errorf("each story must be in one test TestEverySceneOf… of %s:\nthey play %q\nwant      %q", file, played, storyNames())
	}
}

// stringsIn returns the values of a function's string literals.
func stringsIn(function *ast.FuncDecl) (values []string) {
	for node := range ast.Preorder(function) {
		literal, isLiteral := node.(*ast.BasicLit)
		if !isLiteral {
			continue
		}
		value, err := strconv.Unquote(literal.Value)
		if err == nil {
			values = append(values, value)
		}
	}
	return values
}
