package debconf

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/answer"
)

const (
	notAChoice = "answer-invalid"
	hexDigits  = "0123456789abcdef"
	// shownChoices is how many choices a message lists.
	shownChoices = 8
)

// doubt returns the reason why the declared answer cannot have an effect. The text is empty if there is none.
func doubt(in guest.Input, question answer.Lines) (code, text string) {
	owner := in.Declared.GetText("package")
	isUnknown := !question.Has("type") || question.Has("preseeded")
	if isUnknown && in.Facts.Get("installed").True() {
		return "question-unknown", owner + " has no such question, so the answer has no effect; " +
			"name one that debconf-show " + owner + " lists, or delete the resource"
	}
	offered := question.All("choice")
	want := valueOf(in.Declared)
	if len(offered) == 0 || want == "" || !in.Declared.Has("value") {
		return "", ""
	}
	parts, advice := []string{want}, ""
	if question.Get("type") == "multiselect" {
		parts, advice = choices(want), "; separate several with a comma and a space"
	}
	for _, part := range parts {
		if !slices.ContainsFunc(offered, func(choice string) bool { return isChoice(choice, part, len(parts) > 1) }) {
			return notAChoice, `"` + part + `" is not among the choices, which include "` + answer.Join(examples(offered, part), `", "`) + `"` + advice
		}
	}
	return "", ""
}

// isChoice reports whether a part of an answer is a choice. In a list, it may be a piece of one that has commas itself.
func isChoice(choice, part string, inList bool) bool {
	return choice == part || inList && slices.Contains(choices(choice), part)
}

// examples returns the choices that have the longest beginning in common with a text.
func examples(offered []string, text string) []string {
	for len(offered) > shownChoices && text != "" {
		closer := slices.DeleteFunc(slices.Clone(offered), func(choice string) bool { return len(choice) < len(text) || choice[:len(text)] != text })
		if len(closer) > 0 {
			offered = closer
			break
		}
		text = text[:len(text)-1]
	}
	return offered[:min(len(offered), shownChoices)]
}

// isUnread reports whether the installed package was last configured with another answer than the declared one.
func isUnread(declared, observed guest.Value, question answer.Lines) bool {
	switch {
	case declared.GetText("state") == "absent" || !question.Has("type") || question.Has("preseeded"):
		return false
	case declared.Has(password):
		return question.Has("configured") || observed.GetText(password) == "differs"
	}
	return !sameAnswer(decode(configuredAnswer(question)), valueOf(declared), question.Get("type"))
}

// configuredAnswer returns the answer with which the package was last configured, as one word. It never has a password.
func configuredAnswer(question answer.Lines) string {
	switch {
	case question.Has("configured"):
		return question.Get("configured")
	case question.Get("type") == password:
		return "secret"
	case question.Has("value"):
		return encode(question.Get("value"))
	}
	return encode(question.Get("fallback"))
}

func encode(text string) string {
	word := []byte{'x'}
	for _, b := range []byte(text) {
		word = append(word, hexDigits[b>>4], hexDigits[b&15])
	}
	return string(word)
}

func decode(word string) string {
	var text []byte
	for at := 1; at+1 < len(word); at += 2 {
		high, low := slices.Index([]byte(hexDigits), word[at]), slices.Index([]byte(hexDigits), word[at+1])
		text = append(text, byte(high<<4|low))
	}
	return string(text)
}
