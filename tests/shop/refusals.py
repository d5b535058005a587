"""Makes calls that must fail, and returns their errors."""

import pytest

from cartnet.base.errors import ApiError


def error_of(market, *call, **args):
    with pytest.raises(ApiError) as raised:
        market.ask(*call, **args)
    return raised.value


def refusal(function, *args, **kwargs):
    with pytest.raises(ApiError) as raised:
        function(*args, **kwargs)
    return raised.value.code, raised.value.details.get("field")


def code_of(call, *args, **kwargs):
    with pytest.raises(ApiError) as raised:
        call(*args, **kwargs)
    return raised.value.code


def reason_of(call, *args, **kwargs):
    with pytest.raises(ApiError) as raised:
        call(*args, **kwargs)
    return raised.value.details.get("reason")
