package program

import (
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

var slotPattern = lazy.Regexp(`\$\{([a-z][a-z0-9_]*)\|([a-z_]+)\}`)

type slot struct{ name, kind string }

func slotsIn(text string) []slot {
	var all []slot
	for _, m := range slotPattern().FindAllStringSubmatch(text, -1) {
		all = append(all, slot{name: m[1], kind: m[2]})
	}
	return all
}

const (
	kindKeyword = "keyword"
	kindHex     = "hex"
	kindHexList = "hex_list"
	kindHash    = "mysql_hash"
)

var (
	isWord    = lazy.Regexp(`^[A-Za-z0-9_][A-Za-z0-9_.+:@/-]*$`)
	isKeyword = lazy.Regexp(`^[A-Za-z_]+( [A-Za-z_]+)*$`)
)

// kinds has the function that encodes a value for each kind of slot. An error completes "the value must".
var kinds = map[string]func(value string) (string, error){
	"word": func(v string) (string, error) {
		return v, require(isWord().MatchString(v), "consist of letters, digits and _.+:@/-, and begin with a letter, digit or underscore")
	},
	kindKeyword: func(v string) (string, error) {
		return v, require(isKeyword().MatchString(v), "consist of words of letters")
	},
	"path": func(v string) (string, error) {
		return v, require(isCleanPath(v), "be an absolute path without . and .. elements")
	},
	"line":      func(v string) (string, error) { return v, nil },
	kindHex:     encodeHex,
	kindHexList: encodeHex,
	// This is what the plugin mysql_native_password stores, so the password itself need not reach the server and its logs.
	kindHash: func(v string) (string, error) {
		once := sha1.Sum([]byte(v))
		return fmt.Sprintf("*%X", sha1.Sum(once[:])), nil
	},
	// Whether a backslash escapes the next character depends on the server and its mode.
	"sql_string": func(v string) (string, error) {
		return "'" + strings.ReplaceAll(v, "'", "''") + "'", require(!strings.Contains(v, `\`), "have no backslash")
	},
	"sql_name": func(v string) (string, error) {
		endsQuoted := !strings.Contains(v, "`") && !strings.HasSuffix(v, `\`)
		return "`" + v + "`", require(endsQuoted, "have no backtick, and not end with a backslash")
	},
}

func encodeHex(v string) (string, error) { return hex.EncodeToString([]byte(v)), nil }

func require(met bool, rule string) error {
	if met {
		return nil
	}
	return errors.New(rule)
}

// encode returns a value as it stands in a command. The error never contains the value.
func (s slot) encode(value string) (string, error) {
	printable := utf8.ValidString(value) && !strings.ContainsFunc(value, unicode.IsControl)
	takesAnyBytes := s.kind == kindHex || s.kind == kindHexList || s.kind == kindHash
	if !printable && !takesAnyBytes {
		return "", fmt.Errorf("%s must be UTF-8 without control characters", s.name)
	}
	encoded, err := kinds[s.kind](value)
	if err != nil {
		return "", fmt.Errorf("%s must %w", s.name, err)
	}
	return encoded, nil
}

// Values is what fills the slots of a template.
type Values struct {
	Resource *drift.Resource
	// Peers has the resources of the same type, including Resource. A slot of the kind hex_list has the values of all of them.
	Peers []*drift.Resource
	// Chosen has the values that Diff chose.
	Chosen map[string]string
	// Secret resolves a reference. If it is nil, a command has the reference in place of the secret, and can be shown.
	Secret func(drift.SecretRef) (string, error)
}

// Command is a template with its slots filled.
type Command struct {
	Argv  []string
	Input string
	// Secrets has the secrets as they stand in Input.
	Secrets []string
	// Env has further variables, as NAME=value. It is never shown, because it can have a password.
	Env []string
}

// String returns the command in the notation of a shell, on one line.
func (c Command) String() string {
	line := tool.ShellWords(c.Argv)
	if c.Input != "" {
		line += " <<< " + strings.ReplaceAll(strings.TrimSpace(c.Input), "\n", " ")
	}
	return line
}

// Fill returns the command for some values, without Match.
func (t Template) Fill(v Values) (Command, error) {
	c := Command{}
	for _, argument := range t.Run {
		filled, err := t.fillArgument(argument, v)
		if err != nil {
			return Command{}, err
		}
		c.Argv = append(c.Argv, filled)
	}
	err := t.appendInput(&c, t.Input, v)
	return c, err
}

// AppendMatch adds the comparison for one resource to a command. After an error, the command is unchanged.
func (t Template) AppendMatch(c *Command, v Values) error { return t.appendInput(c, t.Match, v) }

// AppendVerifier adds the question for the stored credential of one resource to a command.
func (t Template) AppendVerifier(c *Command, v Values) error { return t.appendInput(c, t.Verifier, v) }

func (t Template) fillArgument(argument string, v Values) (string, error) {
	filled, err := replaceSlots(argument, func(s slot) (string, error) {
		if _, secret := v.secretOf(s); secret {
			return "", fmt.Errorf("%s is a secret, which can only be part of a program's input", s.name)
		}
		return t.plainValue(s, v)
	})
	fixed, _, _ := strings.Cut(argument, "${")
	hasSlot := fixed != argument
	// After a fixed "--name=", a value belongs to that option. After "-" or "--", it would name the option.
	namesOption := strings.Trim(fixed, "-") == "" && strings.HasPrefix(filled, "-")
	if err == nil && hasSlot && namesOption {
		err = fmt.Errorf("the argument %s would become the option %q", argument, filled)
	}
	return filled, err
}

func (t Template) appendInput(c *Command, text string, v Values) error {
	var secrets []string
	filled, err := replaceSlots(text, func(s slot) (string, error) {
		ref, secret := v.secretOf(s)
		if !secret {
			return t.plainValue(s, v)
		}
		if v.Secret == nil {
			return "[secret " + ref.String() + "]", nil
		}
		value, err := v.Secret(ref)
		if err != nil {
			return "", err
		}
		encoded, err := s.encode(value)
		secrets = append(secrets, encoded)
		return encoded, err
	})
	if err == nil {
		c.Input += filled
		c.Secrets = append(c.Secrets, secrets...)
	}
	return err
}

func (v Values) secretOf(s slot) (drift.SecretRef, bool) {
	if v.Resource == nil {
		return drift.SecretRef{}, false
	}
	ref, secret := v.Resource.Secrets[s.name]
	return ref, secret
}

// plainValue returns the encoded value of a slot that is not a secret.
func (t Template) plainValue(s slot, v Values) (string, error) {
	if pattern, chosen := t.Chosen[s.name]; chosen {
		value, given := v.Chosen[s.name]
		allowed, err := regexp.MatchString(`^(?:`+pattern+`)$`, value)
		if err != nil || !given || !allowed {
			return "", fmt.Errorf("the type does not accept %q as %s", value, s.name)
		}
		return s.encode(value)
	}
	own, err := s.declaredBy(v.Resource)
	if err != nil || s.kind != kindHexList || len(v.Peers) == 0 {
		return own, err
	}
	var all []string
	for _, peer := range v.Peers {
		value, err := s.declaredBy(peer)
		if err == nil { // otherwise the peer's own query fails
			all = append(all, value)
		}
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), ","), nil
}

// declaredBy returns the encoded value of the slot's field in a resource, which may be nil.
func (s slot) declaredBy(res *drift.Resource) (string, error) {
	var raw []byte
	if res != nil {
		raw = canonical.Members(res.Declared).Get(s.name)
	}
	switch {
	case len(raw) == 0 || string(raw) == "null":
		return "", fmt.Errorf("%s is not declared", s.name)
	case raw[0] == '"':
		return s.encode(canonical.TextOf(raw))
	case raw[0] == '{' || raw[0] == '[':
		return "", fmt.Errorf("%s must be a string, a number or a boolean", s.name)
	}
	return s.encode(string(raw))
}

// replaceSlots replaces each slot once, so a value that looks like a slot stays as it is.
func replaceSlots(text string, value func(slot) (string, error)) (string, error) {
	var first error
	filled := slotPattern().ReplaceAllStringFunc(text, func(written string) string {
		replacement, err := value(slotsIn(written)[0])
		if first == nil {
			first = err
		}
		return replacement
	})
	return filled, first
}
