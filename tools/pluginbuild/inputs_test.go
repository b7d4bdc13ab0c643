package main

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/guest"
)

// rewritten returns a case in which change has replaced each value, beginning with the innermost.
// change gets the name of the member that holds the value.
func rewritten(c corpus.Case, change func(name string, v guest.Value) guest.Value) corpus.Case {
	var inside func(v guest.Value) guest.Value
	inside = func(v guest.Value) guest.Value {
		if v.Kind() == guest.KindList {
			var items []guest.Value
			for _, item := range v.Items() {
				items = append(items, change("", inside(item)))
			}
			return guest.List(items...)
		}
		for _, f := range v.Fields() {
			v = v.With(f.Name, change(f.Name, inside(f.Value)))
		}
		return v
	}

	c.Declared = inside(c.Declared)
	c.Changing = inside(c.Changing)
	c.Replies = maps.Clone(c.Replies)
	for _, name := range slices.Sorted(maps.Keys(c.Replies)) {
		c.Replies[name] = inside(c.Replies[name])
	}
	return c
}

// mutated returns a case with a few other values.
func mutated(c corpus.Case, random *rand.Rand) corpus.Case {
	var earlier guest.Value
	return rewritten(c, func(_ string, v guest.Value) guest.Value {
		other := earlier
		earlier = v

		switch {
		case random.IntN(8) > 0:
			return v
		case random.IntN(6) == 0:
			return other
		case v.Kind() == guest.KindString:
			return guest.String(mutatedText(v.Text(), random))
		case v.Kind() == guest.KindInt:
			return guest.Int(int64(random.Uint64()) >> random.IntN(64))
		case v.Kind() == guest.KindBool:
			return guest.Bool(!v.True())
		case v.Kind() == guest.KindList:
			return guest.List(slices.Repeat(v.Items(), random.IntN(40))...)
		}
		return guest.Null
	})
}

// mutatedText cuts a text, or inserts characters. The lengths lie around the 32 bytes up to which Go
// builds a string on the stack.
func mutatedText(text string, random *rand.Rand) string {
	runes := []rune(text)
	at := random.IntN(len(runes) + 1)
	if random.IntN(3) == 0 {
		return string(runes[:at])
	}

	alphabet := []rune("abcXYZ0179 \t\n\"'\\/.,:=-_%*\x00é€😀")
	for range random.IntN(1 << random.IntN(7)) {
		runes = slices.Insert(runes, at, alphabet[random.IntN(len(alphabet))])
	}
	return string(runes)
}

// enlarged returns a case in which each list, each map of variables and each output of a program has
// a number of variants of its entries.
func enlarged(c corpus.Case, factor int) corpus.Case {
	return rewritten(c, func(name string, v guest.Value) guest.Value {
		isOutput := name == "output" && v.Kind() == guest.KindString
		isMap := slices.Contains([]string{"vars", "env", "options", "secrets"}, name) && v.Kind() == guest.KindObject

		switch {
		case isOutput:
			var text strings.Builder
			for n := range factor {
				for line := range strings.Lines(v.Text()) {
					text.WriteString(strings.TrimSuffix(line, "\n") + suffix(n) + "\n")
				}
			}
			return guest.String(text.String())
		case isMap:
			members := map[string]string{}
			for n := range factor {
				for _, f := range v.Fields() {
					members[string(guest.Encode(guest.String(f.Name+suffix(n))))] = string(guest.Encode(f.Value))
				}
			}
			var pairs []string
			for _, member := range slices.Sorted(maps.Keys(members)) {
				pairs = append(pairs, member+":"+members[member])
			}
			object, _ := guest.Decode([]byte("{" + strings.Join(pairs, ",") + "}"))
			return object
		case v.Kind() == guest.KindList && name != "":
			var items []guest.Value
			for n := range factor {
				for _, item := range v.Items() {
					if item.Kind() == guest.KindString {
						item = guest.String(item.Text() + suffix(n))
					}
					items = append(items, item)
				}
			}
			return guest.List(items...)
		}
		return v
	})
}

// suffix distinguishes the variants of a name. The first is the name itself.
func suffix(variant int) string {
	if variant == 0 {
		return ""
	}
	return "_" + strconv.Itoa(variant)
}
