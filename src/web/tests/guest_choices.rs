//! The forms and the API take a person's choices for the guests of a drain.

use axum::http::StatusCode;
use pitlane_model::ids::GuestId;
use pitlane_model::request::RequestKind;

use super::fakes::web_fixture;
use super::{api_get_request, body_text, console_form_request, send_request};

#[tokio::test]
async fn the_forms_store_the_choices() {
    let fixture = web_fixture();
    for (path, body) in [
        ("/drain", "node=pve1&shut_down=102%2C+101"),
        ("/cases/7/done", "leave_guests=yes"),
        ("/cases/7/done", "leave_containers=yes"),
    ] {
        let answer = send_request(&fixture, console_form_request(path, "operate", "same-origin", body)).await;
        assert_eq!(answer.status(), StatusCode::SEE_OTHER, "{path}");
    }

    let stored = fixture.store.stored_requests();
    assert_eq!(stored[0].ask.guests_to_shut_down(), &[GuestId(101), GuestId(102)].into());
    assert!(matches!(stored[1].ask, RequestKind::Done { leave_guests: true, .. }), "{stored:?}");
    assert!(matches!(stored[2].ask, RequestKind::Done { leave_guests: false, leave_containers: true, .. }));
}

#[tokio::test]
async fn a_guests_name_in_place_of_its_id_is_refused_with_an_example() {
    let request = api_get_request("/api/v1/nodes/pve1/verdict?shut_down=101,mail", "read");
    let answer = send_request(&web_fixture(), request).await;
    assert_eq!(answer.status(), StatusCode::BAD_REQUEST);
    assert!(body_text(answer).await.contains("write for example 101, 102"));
}
