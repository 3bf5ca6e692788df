// One step of a sign-in: from what the person has done to the next screen. The nodes decide everything.

namespace Watchword.Adfs
{
    sealed class SignIn
    {
        readonly SignInState state;
        readonly Api api;

        public SignIn(SignInState state, Api api)
        {
            this.state = state;
            this.api = api;
        }

        // Asks the person in the usual way at once.
        public void Begin()
        {
            if (MayGoOn())
            {
                Follow(api.Begin(null));
            }
        }

        // Whether the person may enter.
        public bool Continue(PostedForm form)
        {
            if (state.HasExpired || state.Screen == Screen.Ended)
            {
                state.Screen = Screen.Ended;
                return false;
            }
            if (form.Button == "peek")
            {
                Peek();
                return false;
            }
            if (!MayGoOn())
            {
                return false;
            }
            if (!IsAccepted)
            {
                React(form);
            }
            if (!IsAccepted)
            {
                return false;
            }
            bool isRedeemed = api.Redeem(state.Login.Attempt.Value);
            state.Screen = Screen.Ended;
            return isRedeemed;
        }

        bool IsAccepted
        {
            get { return state.Login != null && state.Login.Status == "accepted" && state.Login.Attempt != null; }
        }

        // Whether the person types a code that needs no open login.
        bool AsksForOwnCode
        {
            get { return state.Screen == Screen.Passcode || state.Screen == Screen.RecoveryCode; }
        }

        // No phone rings for a sign-in that is over, or for somebody else of the same name.
        bool MayGoOn()
        {
            state.Choices = api.ShowChoices();
            if (state.Choices.IsRedeemed || state.Choices.IsNamesake)
            {
                state.Screen = state.Choices.IsRedeemed ? Screen.Ended : Screen.HelpDesk;
                return false;
            }
            return true;
        }

        // A waiting page asks in the background whether to post itself. It drops the answer, so this redeems nothing.
        void Peek()
        {
            Login now = state.Login == null || state.Login.Id == null ? null : api.Show();
            if (now == null || now.Status != "open" || now.Asks != state.Login.Asks)
            {
                state.Screen = Screen.Continue;
            }
        }

        void React(PostedForm form)
        {
            switch (form.Button)
            {
                case "ways":
                    // These logins would take the next code or word for their answer.
                    if (state.Screen == Screen.NewPin || state.Screen == Screen.Question)
                    {
                        state.Login = null;
                    }
                    state.Screen = Screen.Ways;
                    return;
                case "passcode":
                    state.Screen = Screen.Passcode;
                    return;
                case "codes":
                    state.Screen = Screen.RecoveryCode;
                    return;
                case "app":
                case "call":
                case "text":
                    Follow(AnswerOrBegin(form.Button));
                    return;
                case "questions":
                    Follow(AnswerOrBegin("?"));
                    return;
                default:
                    GoOn(form.Answer);
                    return;
            }
        }

        // The main button of a screen, the Enter key, or a page that posts itself.
        void GoOn(string typed)
        {
            bool asksToType = AsksForOwnCode || state.Screen == Screen.TextCode
                || state.Screen == Screen.NewPin || state.Screen == Screen.Question;
            if (asksToType && typed == "")
            {
                state.Notice = Texts.Empty;
            }
            else if (AsksForOwnCode)
            {
                Follow(AnswerOrBegin(typed.Replace(" ", "")));
            }
            else if (state.Login != null)
            {
                string answer = state.Screen == Screen.Question ? typed : typed.Replace(" ", "");
                Follow(asksToType ? api.Answer(answer) : api.Show());
            }
            else if (state.Screen == Screen.Start || state.Screen == Screen.Enrol)
            {
                Follow(api.Begin(null));
            }
        }

        // The open login takes it, which ends its question on the phone. If that login is over, a new one does.
        Login AnswerOrBegin(string text)
        {
            Login login = state.Login == null ? null : api.Answer(text);
            bool isOver = login == null
                || login.Advice == "expired" || login.Advice == "declined" || login.Advice == "unreached";
            return isOver ? api.Begin(text) : login;
        }

        void Follow(Login login)
        {
            Login before = state.Login;
            // A typing mistake leaves the question open, so the same text still counts.
            bool isMistake = (login.Advice == "wrong" || login.Advice == "next_code")
                && (AsksForOwnCode || state.Screen == Screen.TextCode);
            if (isMistake && before != null && api.Show().Status == "open")
            {
                state.Notice = Texts.ForAdvice(login.Advice);
                return;
            }
            state.Login = login.Status == "open" || login.Status == "accepted" ? login : null;
            if (login.Status == "accepted")
            {
                state.Screen = Screen.Continue;
            }
            else if (login.Status == "open")
            {
                // The nodes say a prompt once.
                login.Prompt = login.Prompt ?? (before != null && before.Asks == login.Asks ? before.Prompt : null);
                state.Screen = ScreenFor(login.Asks);
            }
            else
            {
                Refuse(login.Advice);
            }
        }

        Screen ScreenFor(string asks)
        {
            switch (asks)
            {
                case "app":
                case "call":
                case "reply":
                    return Screen.Waiting;
                case "text":
                    return Screen.TextCode;
                case "pin":
                    return Screen.NewPin;
                case "question":
                    return Screen.Question;
                default:
                    // The nodes ask for a passcode, too, if the person has only recovery codes or a passkey.
                    if (state.Offers("passcode") || state.Offers("codes"))
                    {
                        return state.Offers("passcode") ? Screen.Passcode : Screen.RecoveryCode;
                    }
                    state.Login = null;
                    return Screen.Enrol;
            }
        }

        void Refuse(string advice)
        {
            state.Notice = Texts.ForAdvice(advice);
            if (state.Notice == null || state.Choices.Ways.Length == 0)
            {
                state.Screen = advice == "enrol" ? Screen.Enrol : Screen.HelpDesk;
                state.Notice = null;
            }
            else if (!AsksForOwnCode)
            {
                state.Screen = Screen.Ways;
            }
        }
    }
}
